/** Names the resources that clients can exhaust, and reports their use. The owner of a resource enforces its limit. */
@NullMarked
package dev.balsa.broker.limit;

import org.jspecify.annotations.NullMarked;
