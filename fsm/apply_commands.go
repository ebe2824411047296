package fsm

import (
	"math"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// MaxCommandBytes bounds the log entry of a command. Entries much above 256 KiB make raft's batches so large that
	// leadership is lost over them.
	MaxCommandBytes = 256<<10 + 16<<10
	// MaxSettingsBytes bounds the entries that hold the settings of all environments, some 400 bytes each: they are rare,
	// and never many at once.
	MaxSettingsBytes = 1 << 20
)

// command describes one kind of command to the state machine.
type command struct {
	// run executes it.
	run func(*change) (Result, error)
	// decision means that the leader's control loop proposed it. It is refused if it arrives in a later term (I10).
	decision bool
	// request means that an API caller submitted it. It is refused if the caller's token is no longer valid.
	request bool
	// format is the format that introduced the command. Builds that do not know the format halt at such a command, so the
	// others halt as well until the format is enabled.
	format uint32
	// size is the largest size of its log entry, in bytes.
	size int
	// awaited means that callers wait for it on the other nodes.
	awaited bool
}

// decided describes a decision of the leader's control loop.
func decided[M any](m M, run func(*change, M) (Result, error)) command {
	return command{
		run: func(c *change) (Result, error) { return run(c, m) }, decision: true,
		format: format.Initial, size: MaxCommandBytes,
	}
}

// requested describes a command that an API caller submits.
func requested[M any](m M, run func(*change, M) (Result, error)) command {
	c := decided(m, run)
	c.decision = false
	c.request = true
	return c
}

func (c command) since(format uint32) command {
	c.format = format
	return c
}

// withSettings raises the size limit for a command that carries the shared settings.
func (c command) withSettings() command {
	c.size = MaxSettingsBytes
	return c
}

func (c command) awaitedByNodes() command {
	c.awaited = true
	return c
}

// commandOf describes a command. Each command is declared here once. For its role, see requirementOf in api/admin.
func commandOf(payload *pb.Payload) command {
	switch m := payload.GetCommand().(type) {
	case *pb.Payload_InitCluster:
		return decided(m.InitCluster, (*change).initCluster).withSettings()
	case *pb.Payload_ObservePoll:
		return decided(m.ObservePoll, (*change).observePoll)
	case *pb.Payload_UploadChunk:
		return decided(m.UploadChunk, (*change).uploadChunk)
	case *pb.Payload_StoreData:
		return decided(m.StoreData, (*change).storeData).since(format.DataFiles)
	case *pb.Payload_DetachData:
		return decided(m.DetachData, (*change).detachData).since(format.DataOutsideLog)
	case *pb.Payload_CreateDeployment:
		return decided(m.CreateDeployment, (*change).createDeployment)
	case *pb.Payload_BeginStaging:
		return decided(m.BeginStaging, (*change).beginStaging).awaitedByNodes()
	case *pb.Payload_RecordStaging:
		return decided(m.RecordStaging, (*change).recordStaging)
	case *pb.Payload_Activate:
		return decided(m.Activate, (*change).activate).awaitedByNodes()
	case *pb.Payload_FinishDeployment:
		return decided(m.FinishDeployment, (*change).finish).awaitedByNodes()
	case *pb.Payload_ExpireApproval:
		return decided(m.ExpireApproval, (*change).expireApproval)
	case *pb.Payload_ExpirePause:
		return decided(m.ExpirePause, (*change).expirePause)
	case *pb.Payload_ObserveNode:
		return decided(m.ObserveNode, (*change).observeNode)
	case *pb.Payload_RegisterNode:
		return decided(m.RegisterNode, (*change).registerNode)
	case *pb.Payload_ForgetNode:
		return decided(m.ForgetNode, (*change).forgetNode)
	case *pb.Payload_RaiseFormat:
		return decided(m.RaiseFormat, (*change).raiseFormat)
	case *pb.Payload_RecordFault:
		return decided(m.RecordFault, (*change).recordFault)
	case *pb.Payload_RecordDelivery:
		return decided(m.RecordDelivery, (*change).recordDelivery).since(format.Notifications)
	case *pb.Payload_ReportHealth:
		return decided(m.ReportHealth, (*change).reportHealth).since(format.Notifications)
	case *pb.Payload_ObserveOutages:
		return decided(m.ObserveOutages, (*change).observeOutages).since(format.OutageEvents)
	case *pb.Payload_ObserveRows:
		return decided(m.ObserveRows, (*change).observeRows).since(format.DatabaseRows)
	case *pb.Payload_CreateCapture:
		return decided(m.CreateCapture, (*change).createCapture).since(format.Captures).awaitedByNodes()
	case *pb.Payload_RecordRead:
		return decided(m.RecordRead, (*change).recordRead).since(format.Captures).awaitedByNodes()
	case *pb.Payload_IdentifyTable:
		return decided(m.IdentifyTable, (*change).identifyTable).since(format.TableIdentities)
	case *pb.Payload_RecompareCapture:
		return decided(m.RecompareCapture, (*change).recompareCapture).since(format.Captures)
	case *pb.Payload_PublishCapture:
		return decided(m.PublishCapture, (*change).publishCapture).since(format.Captures).awaitedByNodes()
	case *pb.Payload_RecordRemoval:
		return decided(m.RecordRemoval, (*change).recordRemoval).since(format.RecordedRemovals)
	case *pb.Payload_RecordSettingsFile:
		return decided(m.RecordSettingsFile, (*change).recordSettingsFile).since(format.SettingsByKey).withSettings()
	case *pb.Payload_FollowSettingsFiles:
		return decided(m.FollowSettingsFiles, (*change).followSettingsFiles).since(format.SettingsByKey).withSettings()
	case *pb.Payload_RemindApproval:
		return decided(m.RemindApproval, (*change).remindApproval).since(format.Notifications)
	case *pb.Payload_ReplanDeployment:
		return decided(m.ReplanDeployment, (*change).replan).since(format.Replanning)
	case *pb.Payload_StoreManifest:
		return decided(m.StoreManifest, (*change).storeManifest).since(format.LayerGates)
	case *pb.Payload_ObserveAncestry:
		return decided(m.ObserveAncestry, (*change).observeAncestry).since(format.LayerGates)
	case *pb.Payload_ObserveHead:
		return decided(m.ObserveHead, (*change).observeHead).since(format.DroppedCommits)
	case *pb.Payload_CompareHead:
		return decided(m.CompareHead, (*change).compareHead).since(format.HiddenLayers)
	case *pb.Payload_StoreReviews:
		return decided(m.StoreReviews, (*change).storeReviews).since(format.Reviews)
	case *pb.Payload_StoreRefusal:
		return decided(m.StoreRefusal, (*change).storeRefusal).since(format.Reviews)
	case *pb.Payload_FinishAdoption:
		return decided(m.FinishAdoption, (*change).finishAdoption).since(format.Reviews)
	case *pb.Payload_RecordCommits:
		return decided(m.RecordCommits, (*change).recordCommits).since(format.CommitGraphs)
	case *pb.Payload_RecordPlanning:
		return decided(m.RecordPlanning, (*change).recordPlanning).since(format.IndependentPipelines)
	case *pb.Payload_ObserveGates:
		return decided(m.ObserveGates, (*change).observeGates).since(format.LayerGates)
	case *pb.Payload_CorrectTime:
		return decided(m.CorrectTime, (*change).correctTime).since(format.ClockCorrection)
	case *pb.Payload_AddSessionKey:
		return decided(m.AddSessionKey, (*change).addSessionKey).since(format.Sessions)
	case *pb.Payload_EndSession:
		return decided(m.EndSession, (*change).endSession).since(format.Sessions)

	case *pb.Payload_SetSettings:
		c := requested(m.SetSettings, (*change).setSettings).withSettings()
		c.decision = len(m.SetSettings.GetSupporters()) > 0 // the leader follows the settings files of these nodes
		return c
	case *pb.Payload_RemoveEnvironment:
		return requested(m.RemoveEnvironment, (*change).removeEnvironment).since(format.EnvironmentRemoval).awaitedByNodes()
	case *pb.Payload_RequestPoll:
		return requested(m.RequestPoll, (*change).requestPoll)
	case *pb.Payload_Approve:
		return requested(m.Approve, (*change).approve)
	case *pb.Payload_Reject:
		return requested(m.Reject, (*change).reject)
	case *pb.Payload_Unapprove:
		return requested(m.Unapprove, (*change).unapprove).since(format.Unapprovals)
	case *pb.Payload_EndHold:
		return requested(m.EndHold, (*change).endHold).since(format.Reviews)
	case *pb.Payload_ReportTest:
		return requested(m.ReportTest, (*change).reportTest).since(format.GateTests)
	case *pb.Payload_Republish:
		return requested(m.Republish, (*change).republish).since(format.GoingBack).awaitedByNodes()
	case *pb.Payload_Cancel:
		return requested(m.Cancel, (*change).cancel)
	case *pb.Payload_Retry:
		return requested(m.Retry, (*change).retry)
	case *pb.Payload_Rollback:
		return requested(m.Rollback, (*change).rollback)
	case *pb.Payload_Pause:
		return requested(m.Pause, (*change).pause)
	case *pb.Payload_Resume:
		return requested(m.Resume, (*change).resume)
	case *pb.Payload_StoreBackup:
		return requested(m.StoreBackup, (*change).storeBackup)
	case *pb.Payload_RestoreBackup:
		return requested(m.RestoreBackup, (*change).restoreBackup)
	case *pb.Payload_ImportHistory:
		return requested(m.ImportHistory, (*change).importHistory)
	case *pb.Payload_RecordDenials:
		return requested(m.RecordDenials, (*change).recordDenials)
	case *pb.Payload_CreateToken:
		return requested(m.CreateToken, (*change).createToken)
	case *pb.Payload_RevokeToken:
		return requested(m.RevokeToken, (*change).revokeToken)
	case *pb.Payload_RecordAction:
		return requested(m.RecordAction, (*change).recordAction)
	case *pb.Payload_ChangeDelivery:
		return requested(m.ChangeDelivery, (*change).changeDelivery).since(format.Notifications)
	case *pb.Payload_RemoveData:
		return requested(m.RemoveData, (*change).removeData).since(format.DataFiles)
	case *pb.Payload_ReserveData:
		c := requested(m.ReserveData, (*change).reserveData).since(format.DataOutsideLog).awaitedByNodes()
		c.decision = m.ReserveData.GetEnvironment() != "" // else somebody restores a backup
		return c
	case *pb.Payload_RecordData:
		return requested(m.RecordData, (*change).recordData).since(format.DataOutsideLog)
	case *pb.Payload_ReportLostActivation:
		return requested(m.ReportLostActivation, (*change).reportLostActivation).since(format.LostDecisions)
	case *pb.Payload_RecordCaptureImports:
		return requested(m.RecordCaptureImports, (*change).recordCaptureImports).since(format.Captures)
	case *pb.Payload_RequestCapture:
		return requested(m.RequestCapture, (*change).requestCapture).since(format.Captures)
	case *pb.Payload_ApproveCapture:
		return requested(m.ApproveCapture, (*change).approveCapture).since(format.Captures)
	case *pb.Payload_RejectCapture:
		return requested(m.RejectCapture, (*change).rejectCapture).since(format.Captures)
	case *pb.Payload_RollbackCapture:
		return requested(m.RollbackCapture, (*change).rollbackCapture).since(format.Captures).awaitedByNodes()
	case *pb.Payload_EraseCaptures:
		return requested(m.EraseCaptures, (*change).eraseCaptures).since(format.Erasures)
	case *pb.Payload_RecordProgress:
		return requested(m.RecordProgress, (*change).recordProgress).since(format.StagingProgress)
	default:
		return command{}.since(math.MaxUint32) // no format defines it
	}
}

// MaxBytes returns the largest size of a command's log entry.
func MaxBytes(payload *pb.Payload) int { return max(commandOf(payload).size, MaxCommandBytes) }

// Awaited reports whether callers wait for a decision on the other nodes. Nodes respond to staging and verification
// requests only after they have applied the decision, and users may wait on any node for a deployment to finish.
func Awaited(payload *pb.Payload) bool { return commandOf(payload).awaited }

// Decision reports whether only the leader's control loop may propose a command.
func Decision(payload *pb.Payload) bool { return commandOf(payload).decision }
