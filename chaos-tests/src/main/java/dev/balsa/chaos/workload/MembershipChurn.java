package dev.balsa.chaos.workload;

import com.google.protobuf.TextFormat;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.Request;
import dev.balsa.proto.v1.AddControllerRequest;
import dev.balsa.proto.v1.CancelMovesRequest;
import dev.balsa.proto.v1.ChangeReplicationFactorRequest;
import dev.balsa.proto.v1.DecommissionBrokerRequest;
import dev.balsa.proto.v1.DrainBrokerRequest;
import dev.balsa.proto.v1.GetMembershipRequest;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.MembershipStatus;
import dev.balsa.proto.v1.RebalanceRequest;
import dev.balsa.proto.v1.RemoveControllerRequest;
import dev.balsa.proto.v1.UndrainBrokerRequest;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Drains brokers, replaces controllers, changes the replication factor, and starts and cancels throttled rebalances. It
 * keeps at least three controllers and three replicas, which the checked guarantees need. Brokers must have the ids 1
 * to n.
 */
public final class MembershipChurn extends TopicClient {

    private static final int REDUNDANCY = 3;

    private final boolean decommissions;
    private BooleanSupplier isSuspended = () -> false;
    private MembershipStatus lastStatus = MembershipStatus.getDefaultInstance();
    private boolean isFinishing;
    private boolean isSettled;
    private boolean hasEndedDrains;

    /** @param decommissions whether to decommission brokers too; the caller must then restart them with empty disks */
    public MembershipChurn(ClientProcess process, WorkloadContext context, boolean decommissions) {
        super(process, context);
        this.decommissions = decommissions;
    }

    /**
     * While the condition holds, starts no random change and lifts the throttle, as an operator does who waits for a
     * healthy cluster. At the lowest throttle, copying the backlog of a busy topic takes minutes.
     */
    public void suspendWhile(BooleanSupplier condition) {
        isSuspended = condition;
    }

    /** From now on, only ends drains and watches the cluster complete the other changes. */
    public void finish() {
        isFinishing = true;
    }

    /** Whether, after {@link #finish}, the cluster had reached all its goals at the last request. */
    public boolean isSettled() {
        return isSettled;
    }

    /** Describes the response to the last request. */
    public String describeStatus() {
        return TextFormat.printer().emittingSingleLine(true).printToString(lastStatus);
    }

    /** Whether, after {@link #finish}, no broker was drained at the last request. */
    boolean hasEndedDrains() {
        return hasEndedDrains;
    }

    @Override
    public void act() {
        call(
                MembershipServiceGrpc.getGetMembershipMethod(),
                GetMembershipRequest.getDefaultInstance(),
                response -> next(response.getStatus()),
                _ -> endIteration());
    }

    private void next(MembershipStatus status) {
        lastStatus = status;
        hasEndedDrains = isFinishing && status.getDrainedBrokersCount() == 0;
        isSettled = isFinishing
                && status.equals(MembershipStatus.newBuilder()
                        .addAllControllers(status.getControllersList())
                        .addAllControllerVoters(status.getControllersList())
                        .build());
        int broker = random.between(1, process.brokerCount());
        List<Integer> controllers = status.getControllersList();
        if (status.getDrainedBrokersCount() > 0 && (isFinishing || random.chance(0.3))) {
            undrain(status.getDrainedBrokers(0));
        } else if (isSuspended.getAsBoolean() && status.getThrottleBytesPerSecond() > 0) {
            context.coverage().count(Allowance.THROTTLE_LIFTED_FOR_HEALTH);
            rebalance(0);
        } else if (isFinishing || isSuspended.getAsBoolean()) {
            endIteration();
        } else if (controllers.size() > REDUNDANCY) {
            // A function of the list, so that a retry after an unknown outcome does not remove a second controller.
            int id = controllers.get(Math.floorMod(controllers.hashCode(), controllers.size()));
            send(
                    "remove controller " + id,
                    MembershipServiceGrpc.getRemoveControllerMethod(),
                    RemoveControllerRequest.newBuilder().setBrokerId(id).build());
        } else {
            changeAtRandom(broker, !controllers.contains(broker));
        }
    }

    private void changeAtRandom(int broker, boolean isSpare) {
        long throttle = random.chance(0.5) ? 0 : random.between(32, 512) << 10;
        int choice = random.between(0, isSpare ? 11 : 4);
        switch (choice) {
            case 0 ->
                send(
                        "drain broker " + broker,
                        MembershipServiceGrpc.getDrainBrokerMethod(),
                        DrainBrokerRequest.newBuilder().setBrokerId(broker).build());
            case 1 -> rebalance(throttle);
            case 2 ->
                send(
                        "cancel moves",
                        MembershipServiceGrpc.getCancelMovesMethod(),
                        CancelMovesRequest.getDefaultInstance());
            case 3 -> undrain(broker);
            case 4 -> {
                int factor = Math.min(process.brokerCount(), random.between(REDUNDANCY, REDUNDANCY + 1));
                send(
                        "replication factor " + factor,
                        MembershipServiceGrpc.getChangeReplicationFactorMethod(),
                        ChangeReplicationFactorRequest.newBuilder()
                                .setTopic(context.topic())
                                .setReplicationFactor(factor)
                                .setThrottleBytesPerSecond(throttle)
                                .build());
            }
            default -> {
                if (decommissions && choice % 2 == 0) {
                    send(
                            "decommission broker " + broker,
                            MembershipServiceGrpc.getDecommissionBrokerMethod(),
                            DecommissionBrokerRequest.newBuilder()
                                    .setBrokerId(broker)
                                    .setThrottleBytesPerSecond(throttle)
                                    .build());
                } else {
                    send(
                            "add controller " + broker,
                            MembershipServiceGrpc.getAddControllerMethod(),
                            AddControllerRequest.newBuilder()
                                    .setBrokerId(broker)
                                    .build());
                }
            }
        }
    }

    private void rebalance(long throttle) {
        send(
                "rebalance",
                MembershipServiceGrpc.getRebalanceMethod(),
                RebalanceRequest.newBuilder()
                        .setThrottleBytesPerSecond(throttle)
                        .build());
    }

    private void undrain(int broker) {
        send(
                "undrain broker " + broker,
                MembershipServiceGrpc.getUndrainBrokerMethod(),
                UndrainBrokerRequest.newBuilder().setBrokerId(broker).build());
    }

    private <Q, S> void send(String description, MethodDescriptor<Q, S> method, Q request) {
        change(new Request.Admin(description), method, request, () -> {});
    }
}
