//go:build !linux

package main

import (
	"errors"
	"time"
)

// These values come from /proc, which this system does not have.

func cpuOf(int) (time.Duration, error) { return 0, errors.New("CPU times are measured on Linux only") }

func ownCPU() (time.Duration, error) { return 0, errors.New("CPU times are measured on Linux only") }

func writtenBy([]int) float64 { return 0 }

func rssOf(int) float64 { return 0 }

func anonymousOf(int) float64 { return 0 }

func ownAnonymous(int) float64 { return 0 }

func peakRSS(int) float64 { return 0 }

func peakOfChildren() float64 { return 0 }

func withDescendants(pid int) []int { return []int{pid} }

func load() string { return "unknown" }

func processor() string { return "unknown" }

func kernel() string { return "unknown" }

// dropFromPageCache does nothing on this system, which has no portable way to drop one file's pages.
func dropFromPageCache(string) error { return nil }
