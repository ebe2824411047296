package fsm

var notificationCodec = codec[Notification]{
	textField(1, func(n *Notification) *string { return &n.Name }),
	textField(2, func(n *Notification) *string { return &n.Type }),
	textField(3, func(n *Notification) *string { return &n.URL }),
	textField(4, func(n *Notification) *string { return &n.Secret }),
	textField(5, func(n *Notification) *string { return &n.Token }),
	textField(6, func(n *Notification) *string { return &n.Channel }),
	textField(7, func(n *Notification) *string { return &n.Provider }),
	textField(8, func(n *Notification) *string { return &n.Server }),
	textField(9, func(n *Notification) *string { return &n.Username }),
	textField(10, func(n *Notification) *string { return &n.From }),
	textsField(11, func(n *Notification) *[]string { return &n.To }),
	textsField(12, func(n *Notification) *[]string { return &n.Environments }),
	textsField(13, func(n *Notification) *[]string { return &n.Events }),
	textField(14, func(n *Notification) *string { return &n.OnUnknown }),
}

var eventCodec = codec[Event]{
	numberField(1, func(e *Event) *uint64 { return &e.Number }),
	textField(2, func(e *Event) *string { return &e.ID }),
	enumField(3, len(eventNames), func(e *Event) *EventKind { return &e.Kind }),
	numberField(4, func(e *Event) *int64 { return &e.At }),
	textField(5, func(e *Event) *string { return &e.Environment }),
	textField(6, func(e *Event) *string { return &e.DeploymentID }),
	textField(7, func(e *Event) *string { return &e.Commit }),
	textField(8, func(e *Event) *string { return &e.Author }),
	textField(9, func(e *Event) *string { return &e.Summary }),
	enumField(10, len(riskNames), func(e *Event) *Risk { return &e.Risk }),
	textField(11, func(e *Event) *string { return &e.Actor }),
	textField(12, func(e *Event) *string { return &e.Reason }),
	numberField(13, func(e *Event) *uint32 { return &e.Required }),
	numberField(14, func(e *Event) *int64 { return &e.Until }),
	numberField(15, func(e *Event) *uint64 { return &e.Count }),
	textField(16, func(e *Event) *string { return &e.RollbackTo }),
	textField(17, func(e *Event) *string { return &e.EarlierID }),
	textField(18, func(e *Event) *string { return &e.EarlierSummary }),
	numberField(19, func(e *Event) *int64 { return &e.EarlierBegins }),
	textField(20, func(e *Event) *string { return &e.AskedAgain }),
	textField(21, func(e *Event) *string { return &e.NodeID }),
	textField(22, func(e *Event) *string { return &e.Reexposed }),
	textField(30, func(e *Event) *string { return &e.Layers }),
	textField(31, func(e *Event) *string { return &e.CaptureID }),
	textField(40, func(e *Event) *string { return &e.Review }),
	textField(41, func(e *Event) *string { return &e.URL }),
}

var deliveryCodec = codec[Delivery]{
	textField(1, func(d *Delivery) *string { return &d.Target }),
	numberField(2, func(d *Delivery) *uint64 { return &d.Done }),
	optionalField(3, claimCodec, func(d *Delivery) **Claim { return &d.Claim }),
	numberField(4, func(d *Delivery) *uint32 { return &d.Refusals }),
	listField(5, eventCodec, func(d *Delivery) *[]Event { return &d.Again }),
	listField(6, setAsideCodec, func(d *Delivery) *[]SetAside { return &d.SetAside }),
	bucketsField(7, func(d *Delivery) []uint64 { return d.Recent[:] }),
	listField(8, postedCodec, func(d *Delivery) *[]Posted { return &d.Posted }),
	textField(9, func(d *Delivery) *string { return &d.Problem }),
	numberField(10, func(d *Delivery) *int64 { return &d.ProblemSince }),
	numberField(11, func(d *Delivery) *int64 { return &d.LastDelivered }),
	numberField(12, func(d *Delivery) *uint64 { return &d.Retries }),
	numberField(13, func(d *Delivery) *uint64 { return &d.Delivered }),
	numberField(14, func(d *Delivery) *uint64 { return &d.Refused }),
	numberField(15, func(d *Delivery) *uint64 { return &d.Skipped }),
	numberField(16, func(d *Delivery) *uint64 { return &d.Dropped }),
}

var claimCodec = codec[Claim]{
	numberField(1, func(c *Claim) *uint64 { return &c.First }),
	numberField(2, func(c *Claim) *uint64 { return &c.Last }),
}

var setAsideCodec = codec[SetAside]{
	inlineField(1, eventCodec, func(s *SetAside) *Event { return &s.Event }),
	textField(2, func(s *SetAside) *string { return &s.Problem }),
}

var postedCodec = codec[Posted]{
	textField(1, func(p *Posted) *string { return &p.DeploymentID }),
	textField(2, func(p *Posted) *string { return &p.Reference }),
}
