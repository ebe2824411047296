package moved

type Handle struct{}

type Box struct{ Width int }

func (Box) Area() int { return 0 }
