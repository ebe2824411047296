package reader

import "errors"

// Trial is a possible answer to a question that a file leaves open: options, by their names in the configuration. It is
// never published. `honua layer add` and `update` read the file again with it, to find the further questions.
type Trial map[string]string

// TrialSRID returns the answer to the question for a CRS. Web Mercator accepts the coordinates of nearly any other.
func TrialSRID() Trial { return Trial{"srid": "3857"} }

// LocationTrial returns the answer that names the columns of a geometry: wkt, or else x and y.
func LocationTrial(x, y, wkt string) Trial {
	if wkt != "" {
		return Trial{"wkt": wkt}
	}
	return Trial{"x": x, "y": y}
}

// questionError is a refusal that options would settle.
type questionError struct {
	error

	trial Trial
}

func (e questionError) Unwrap() error { return e.error }

// Ask marks an error as a question, unless the trial is nil.
func Ask(err error, trial Trial) error { return questionError{err, trial} }

// TrialOf returns the trial of an error of Ask, or nil.
func TrialOf(err error) Trial {
	question, _ := errors.AsType[questionError](err)
	return question.trial
}
