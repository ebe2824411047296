package fsm

// TestResult is one report of a test that ran outside the cluster. It exists from format 14 on.
type TestResult struct {
	Environment string
	// Number counts the reports of an environment.
	Number uint64
	Test   string
	// DeploymentID and Activation name what was served when the test began. Through was the active activation at the report.
	DeploymentID        string
	Activation, Through uint64
	Passed              bool
	// URL links to the test's log, or is empty.
	URL   string
	Actor string
	At    int64
}

var testResultCodec = codec[TestResult]{
	textField(1, func(r *TestResult) *string { return &r.Environment }),
	numberField(2, func(r *TestResult) *uint64 { return &r.Number }),
	textField(3, func(r *TestResult) *string { return &r.Test }),
	textField(4, func(r *TestResult) *string { return &r.DeploymentID }),
	numberField(5, func(r *TestResult) *uint64 { return &r.Activation }),
	numberField(6, func(r *TestResult) *uint64 { return &r.Through }),
	flagField(7, func(r *TestResult) *bool { return &r.Passed }),
	textField(8, func(r *TestResult) *string { return &r.URL }),
	textField(9, func(r *TestResult) *string { return &r.Actor }),
	numberField(10, func(r *TestResult) *int64 { return &r.At }),
}
