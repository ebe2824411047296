package main

import "math/rand/v2"

// sample draws checks at random from those of all packages that would be tried.
func (o choice) sample(packages []pkg, size int, seed uint64) (map[check]bool, error) {
	var checks []check
	for _, p := range packages {
		all, _, err := find(p)
		if err != nil {
			return nil, err
		}
		checks = append(checks, o.among(all)...)
	}
	drawn := map[check]bool{}
	for _, i := range rand.New(rand.NewPCG(seed, 0)).Perm(len(checks))[:min(size, len(checks))] {
		drawn[checks[i]] = true
	}
	return drawn, nil
}
