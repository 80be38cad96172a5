@NullMarked
package dev.balsa.common.net;

import org.jspecify.annotations.NullMarked;
