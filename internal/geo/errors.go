package geo

import "errors"

var (
	// ErrUnavailable says that a data source cannot be read now. It may be readable later.
	ErrUnavailable = errors.New("data source unavailable")
	// ErrRestart says that a read of all features could not be completed within one database snapshot, for example
	// because the connection broke. The caller must discard the features that it has received, and may try again.
	ErrRestart = errors.New("the read has to start again")
	// ErrFeatureNotFound says that a layer has no feature with that id.
	ErrFeatureNotFound = errors.New("feature not found")
)
