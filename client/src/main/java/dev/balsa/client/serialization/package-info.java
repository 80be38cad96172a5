/** Key and value serializers and deserializers. They run on the application thread. */
@NullMarked
package dev.balsa.client.serialization;

import org.jspecify.annotations.NullMarked;
