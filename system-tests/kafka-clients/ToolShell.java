import java.lang.reflect.InvocationTargetException;
import java.util.Arrays;
import java.util.Scanner;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs many of Kafka's tools in one JVM. Each line of the input is a class name and its arguments, separated by tabs.
 * The line "exit CODE" follows the output of each.
 */
public final class ToolShell {
    private static Integer exitCode;

    public static void main(String[] args) throws ReflectiveOperationException {
        Exit.setExitProcedure((code, message) -> {
            // A tool may catch the exception and exit again.
            exitCode = exitCode == null ? code : exitCode;
            throw new IllegalStateException("the tool has exited");
        });
        for (Scanner input = new Scanner(System.in); input.hasNextLine(); exitCode = null) {
            String[] words = input.nextLine().split("\t");
            Object arguments = Arrays.copyOfRange(words, 1, words.length);
            try {
                Class.forName("org.apache.kafka.tools." + words[0]).getMethod("main", String[].class).invoke(null, arguments);
            } catch (InvocationTargetException e) {
                if (exitCode == null) {
                    throw e;
                }
            }
            System.out.println("\nexit " + (exitCode == null ? 0 : exitCode));
        }
    }
}
