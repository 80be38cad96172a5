/** Tests of the codecs. */
@NullMarked
package dev.balsa.common.compression;

import org.jspecify.annotations.NullMarked;
