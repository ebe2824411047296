package geo

import "errors"

var (
	// ErrUnavailable says that a data source cannot be read now. It may be readable later.
	ErrUnavailable = errors.New("data source unavailable")
	// ErrRestart says that a read of all features lost its snapshot, and that another attempt may succeed. The features
	// that it has emitted must be discarded.
	ErrRestart = errors.New("the read has to start again")
	// ErrFeatureNotFound says that a layer has no feature with that id.
	ErrFeatureNotFound = errors.New("feature not found")
)
