package dev.balsa.broker.peer.transport;

import io.grpc.MethodDescriptor;

/**
 * Marks a peer method that carries the records of clients. The listener runs its handler on a network thread, and
 * accepts requests that are as large as a record batch.
 *
 * @param returnsRecords whether the handler charges its response to the memory budgets itself, as it reads the records
 */
public record DataPathMethod(boolean returnsRecords) {
    /** Returns a copy of the method with this mark, to be bound in its place. */
    public <Q, R> MethodDescriptor<Q, R> mark(MethodDescriptor<Q, R> method) {
        return method.toBuilder().setSchemaDescriptor(this).build();
    }

    public static boolean isMarked(MethodDescriptor<?, ?> method) {
        return method.getSchemaDescriptor() instanceof DataPathMethod;
    }

    public static boolean returnsRecords(MethodDescriptor<?, ?> method) {
        return method.getSchemaDescriptor() instanceof DataPathMethod mark && mark.returnsRecords;
    }
}
