/** The budgets that bound the heap and the worker threads that client connections use. */
@NullMarked
package dev.balsa.broker.api.memory;

import org.jspecify.annotations.NullMarked;
