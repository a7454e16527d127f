package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.group.ClassicProtocol;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.LeaveGroupResponse;

/**
 * LeaveGroup (key 13).
 *
 * <p><b>Versions</b>: 0-5. From version 3 on several members can leave with one request, and static members by their
 * instance id.
 *
 * <p><b>Behaviour</b>: needs READ on the group. Returns UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID for each member; up to
 * version 2 for the whole request. Removes members of consumer groups, too.
 *
 * <p><b>Left out</b>: nothing.
 */
final class LeaveGroupHandler implements ApiHandler<LeaveGroupRequestData> {
    private static final int SEVERAL_MEMBERS_SINCE = 3;

    private final NodeContext node;

    LeaveGroupHandler(NodeContext node) {
        this.node = node;
    }

    @Override
    public short key() {
        return ApiMessageType.LEAVE_GROUP.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.LEAVE_GROUP);
    }

    @Override
    public void handle(Call<LeaveGroupRequestData> call) {
        LeaveGroupRequestData request = call.request();
        List<MemberIdentity> leaving = call.version() >= SEVERAL_MEMBERS_SINCE
                ? request.members()
                : List.of(new MemberIdentity().setMemberId(request.memberId()));
        List<MemberResponse> responses = new ArrayList<>();
        Errors error = GroupChecks.checkMember(node, call, request.groupId());
        if (error == Errors.NONE) {
            try {
                ClassicProtocol classic =
                        node.groups().shardOf(request.groupId()).classic();
                leaving.forEach(member -> responses.add(response(member, leave(classic, request.groupId(), member))));
            } catch (ApiException e) {
                error = Errors.forException(e);
                responses.clear();
            }
        }
        call.answer(new LeaveGroupResponse(responses, error, 0, call.version()).data());
    }

    private static Errors leave(ClassicProtocol classic, String group, MemberIdentity member) {
        try {
            return classic.leave(group, member);
        } catch (UnknownMemberIdException _) {
            return Errors.UNKNOWN_MEMBER_ID;
        }
    }

    private static MemberResponse response(MemberIdentity member, Errors error) {
        return new MemberResponse()
                .setMemberId(member.memberId())
                .setGroupInstanceId(member.groupInstanceId())
                .setErrorCode(error.code());
    }
}
