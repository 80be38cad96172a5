/** Tests the record batch codec against kafka-clients, corruption and forged fields. */
@NullMarked
package dev.balsa.common.record;

import org.jspecify.annotations.NullMarked;
