package geo

import "errors"

var (
	// ErrUnavailable says that a data source cannot be read now. It may be readable later.
	ErrUnavailable = errors.New("data source unavailable")
	// ErrFeatureNotFound says that a layer has no feature with that id.
	ErrFeatureNotFound = errors.New("feature not found")
)
