package dev.balsa.system.differential;

/** Executes the steps of one sequence with one system's clients. Not thread-safe. */
public interface Program extends AutoCloseable {
    /**
     * Returns the step's result as text, without anything that varies between runs. An exception is a result.
     *
     * @throws AssertionError if the step does not finish
     */
    String execute(Step step);

    /** Closes the clients and deletes the topics. */
    @Override
    void close();
}
