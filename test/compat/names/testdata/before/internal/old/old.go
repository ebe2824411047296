package old

type Handle struct{}
