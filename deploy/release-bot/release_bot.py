#!/usr/bin/python3
"""Approve a commit, wait until it is served, and roll it back if a check fails.

    release_bot.py release ENVIRONMENT COMMIT [CHECK...]
    release_bot.py undo ENVIRONMENT DEPLOYMENT

Needs Python 3.10 or later. Set HONUA_ADDRESS (host:port, comma-separated), HONUA_CA and HONUA_TOKEN.
docs/reference/api.md shows how to generate the stubs.
"""

import os
import shutil
import subprocess
import sys
import time
import uuid
from collections import deque
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple, TypeVar

import grpc
from honua.gitops.v1 import commit_service_pb2 as commits
from honua.gitops.v1 import deployment_service_pb2 as deployments
from honua.gitops.v1 import rollback_service_pb2 as rollbacks
from honua.gitops.v1 import types_pb2 as types
from honua.gitops.v1.commit_service_pb2_grpc import CommitServiceStub
from honua.gitops.v1.deployment_service_pb2_grpc import DeploymentServiceStub
from honua.gitops.v1.rollback_service_pb2_grpc import RollbackServiceStub

T = TypeVar("T")
Code = grpc.StatusCode
# nginx reports a lost node as INTERNAL.
RETRYABLE = {Code.UNAVAILABLE, Code.UNKNOWN, Code.DEADLINE_EXCEEDED, Code.CANCELLED, Code.RESOURCE_EXHAUSTED, Code.INTERNAL}
CALL_SECONDS = 10  # also for watches, so that a frozen node cannot hold the bot
STEP_SECONDS = 30 * 60


class Served(NamedTuple):
    deployment_id: str
    own: bool  # it is the deployment of the commit itself


def request_id() -> str:
    """Return a UUIDv7. Its timestamp lets the cluster refuse a retry that is too old to recognise."""
    random = uuid.uuid4().hex
    return str(uuid.UUID(f"{time.time_ns() // 1_000_000:012x}7{random[13:]}"))


class Bot:
    def __init__(self, environment: str) -> None:
        credentials = grpc.composite_channel_credentials(
            grpc.ssl_channel_credentials(Path(os.environ["HONUA_CA"]).read_bytes()),
            grpc.access_token_call_credentials(os.environ["HONUA_TOKEN"]),
        )
        self.nodes = deque(grpc.secure_channel(node, credentials) for node in os.environ["HONUA_ADDRESS"].split(","))
        self.environment = environment
        self.index = 0  # of the newest state that the bot has seen
        self.approved: set[str] = set()  # by plan id

    def retry(self, attempt: Callable[[grpc.Channel], T | None]) -> T:
        """Repeat an attempt until it has a result, moving to the next node after each error."""
        deadline = time.monotonic() + STEP_SECONDS
        while time.monotonic() < deadline:
            try:
                if (result := attempt(self.nodes[0])) is not None:
                    return result
            except grpc.RpcError as error:
                if error.code() not in RETRYABLE:
                    raise
                if error.code() != Code.DEADLINE_EXCEEDED:
                    print("retrying:", error.details(), file=sys.stderr)
                self.nodes.rotate(-1)
            time.sleep(0.3)
        sys.exit("timed out")

    def wait(self, node: grpc.Channel, commit: str) -> Served | None:
        """Approve the commit whenever it needs that, and return once it is served."""
        request = commits.WaitForCommitRequest(
            environment=self.environment, commit=commit, after_index=self.index,
            timeout={"seconds": CALL_SECONDS // 2 if self.index else 0})
        answer: commits.WaitForCommitResponse = CommitServiceStub(node).WaitForCommit(request, timeout=CALL_SECONDS)
        environment = answer.environment
        if answer.state == commits.COMMIT_STATE_SERVED:
            return Served(environment.active_deployment_id, own=environment.deployed_commit == answer.commit)
        if answer.state == commits.COMMIT_STATE_FAILED:
            sys.exit("; ".join(reason.message for reason in answer.reasons))
        for deployment in environment.waiting:
            # A later commit may bring this one along, but its other changes are not the bot's to approve.
            if deployment.commit == answer.commit and deployment.state == types.DEPLOYMENT_STATE_AWAITING_APPROVAL:
                self.approve(deployment)
        self.index = answer.applied_index
        return None

    def approve(self, deployment: types.Deployment) -> None:
        # Only a person may accept an explicit reason. Before format 14, a deployment has only the codes of its reasons.
        explicit = [reason.message for reason in deployment.review if reason.explicit]
        if explicit or {"corrected", "held"} & set(deployment.approval_reasons):
            why = "; ".join(explicit) or deployment.held or deployment.asked_again
            sys.exit(f"{deployment.id} is not approved, because {why}")
        if deployment.approvals and deployment.plan_id in self.approved:  # it waits for other approvers
            return
        request = deployments.ApproveDeploymentRequest(
            request_id=request_id(), id=deployment.id, expected_plan_id=deployment.plan_id)
        try:
            self.retry(lambda node: DeploymentServiceStub(node).ApproveDeployment(request, timeout=CALL_SECONDS))
            self.approved.add(deployment.plan_id)
            print("approved", deployment.id, flush=True)
        except grpc.RpcError as error:
            if error.code() != Code.FAILED_PRECONDITION:  # else it has changed, and the next answer says how
                raise

    def undo(self, deployment_id: str, reason: str) -> None:
        """Roll back exactly this deployment. If someone else was first, the call fails with ABORTED."""
        request = deployments.RollbackDeploymentRequest(
            request_id=request_id(), environment=self.environment, expected_active_id=deployment_id, reason=reason)
        started: deployments.RollbackDeploymentResponse = self.retry(
            lambda node: DeploymentServiceStub(node).RollbackDeployment(request, timeout=CALL_SECONDS))
        outcome = self.retry(lambda node: self.outcome(node, started.operation_id))
        if not outcome.ok:
            sys.exit(f"the rollback failed: {outcome.message}")
        print("rolled back to", outcome.target_id, flush=True)

    def outcome(self, node: grpc.Channel, operation_id: int) -> types.Outcome | None:
        request = rollbacks.GetRollbackRequest(environment=self.environment, operation_id=operation_id)
        rollback: rollbacks.GetRollbackResponse = RollbackServiceStub(node).GetRollback(request, timeout=CALL_SECONDS)
        return rollback.outcome if rollback.HasField("outcome") else None


def passes(check: list[str]) -> bool:
    """Run the check. One that cannot start has failed."""
    try:
        return subprocess.run(check).returncode == 0
    except OSError as error:
        print("the check cannot start:", error, file=sys.stderr)
        return False


def main(arguments: list[str]) -> None:
    match arguments:
        case ["release", environment, commit, *check] if environment and len(commit) >= 7:
            if check and shutil.which(check[0]) is None:
                sys.exit(f"nothing was approved, because the check {check[0]} is not an executable")
            bot = Bot(environment)
            served = bot.retry(lambda node: bot.wait(node, commit))
            print("serving", served.deployment_id, flush=True)
            if check and not passes(check):
                if not served.own:
                    sys.exit("the check failed; nothing was rolled back, "
                             f"because {served.deployment_id} deploys another commit")
                bot.undo(served.deployment_id, "the release check failed")
                sys.exit(1)
        case ["undo", environment, deployment_id] if deployment_id:
            Bot(environment).undo(deployment_id, "undone by the release bot")
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except grpc.RpcError as refusal:
        sys.exit(f"{refusal.code().name}: {refusal.details()}")
