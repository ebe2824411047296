package connection

import "iter"

// Each calls handle with the messages of a watch, and returns the first error of either.
func Each[M any](watch iter.Seq2[M, error], handle func(M) error) error {
	for message, err := range watch {
		if err == nil {
			err = handle(message)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
