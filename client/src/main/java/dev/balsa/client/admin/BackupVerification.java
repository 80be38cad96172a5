package dev.balsa.client.admin;

import java.util.List;

/** The progress or result of checking a backup. It can be restored if all problems are recoverable. */
public record BackupVerification(
        String backupId, long checkedObjects, long checkedBytes, long totalBytes, List<ObjectProblem> problems) {
    public BackupVerification {
        problems = List.copyOf(problems);
    }
}
