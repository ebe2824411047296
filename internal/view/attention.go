package view

import pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"

// AttentionEntry is one thing that an operator should know, with everything that it affects.
type AttentionEntry struct {
	Code    string `json:"code"`
	Subject string `json:"subject"`
	Message string `json:"message"`
	Remedy  string `json:"remedy"`
	// Informational entries need no action, and do not affect the exit code.
	Informational bool     `json:"informational"`
	Nodes         []string `json:"nodes"`
	Environments  []string `json:"environments"`
	DeploymentID  string   `json:"deploymentId"`
}

// NewAttentionEntries converts entries.
func NewAttentionEntries(list []*pb.AttentionEntry) []AttentionEntry {
	return each(list, func(e *pb.AttentionEntry) AttentionEntry {
		return AttentionEntry{
			Code: e.GetCode(), Subject: e.GetSubject(), Message: e.GetMessage(), Remedy: e.GetRemedy(), Informational: e.GetInformational(),
			Nodes: texts(e.GetNodes()), Environments: texts(e.GetEnvironments()), DeploymentID: e.GetDeploymentId(),
		}
	})
}

// String returns the entry as one line. A message that is not about nodes or environments names its subject itself.
func (e AttentionEntry) String() string {
	line := e.Message
	if len(e.Nodes) > 0 || len(e.Environments) > 0 {
		line = e.Subject + ": " + line
	}
	if e.Remedy != "" {
		line += "; " + e.Remedy
	}
	return line
}
