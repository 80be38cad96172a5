/** The object store on Amazon S3 and compatible servers. */
@NullMarked
package dev.balsa.s3;

import org.jspecify.annotations.NullMarked;
