package connstring

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// PreferPrimary is the value of target_session_attrs for Npgsql's PreferPrimary, which pgx does not know.
const PreferPrimary = "prefer-primary"

func number(value string, least int) (int, error) {
	n, err := strconv.Atoi(value)
	if err != nil || n < least || n > 1<<30 {
		return 0, fmt.Errorf("expected an integer of at least %d", least)
	}
	return n, nil
}

func wholeNumber(value string) (string, error) {
	n, err := number(value, 0)
	return strconv.Itoa(n), err
}

func atLeastOne(value string) (string, error) {
	n, err := number(value, 1)
	return strconv.Itoa(n), err
}

func secondsToMilliseconds(value string) (string, error) {
	n, err := number(value, 0)
	if err == nil && n > math.MaxInt32/1000 {
		err = fmt.Errorf("expected at most %d seconds", math.MaxInt32/1000)
	}
	return strconv.Itoa(n) + "000", err
}

// lifetime reads a number of seconds. In Npgsql 0 means no limit, but in pgx it means no lifetime at all.
func lifetime(value string) (string, error) {
	n, err := number(value, 0)
	if n == 0 {
		return "87600h", err
	}
	return strconv.Itoa(n) + "s", err
}

// choose returns the choice that a value spells, in Npgsql's way or in libpq's.
func choose(value, expected string, choices ...string) (string, error) {
	for _, choice := range choices {
		if foldKey(choice) == foldKey(value) {
			return choice, nil
		}
	}
	return "", errors.New("expected " + expected)
}

func sslMode(value string) (string, error) {
	return choose(value, "Disable, Allow, Prefer, Require, VerifyCA or VerifyFull", "disable", "allow", "prefer", "require", "verify-ca", "verify-full")
}

func sslNegotiation(value string) (string, error) {
	return choose(value, "Postgres or Direct", "postgres", "direct")
}

func channelBinding(value string) (string, error) {
	return choose(value, "Disable, Prefer or Require", "disable", "prefer", "require")
}

// authMethods converts a list of methods, each of which a ! can exclude.
func authMethods(list string) (string, error) {
	var methods []string
	for item := range strings.SplitSeq(list, ",") {
		name, excluded := strings.CutPrefix(strings.TrimSpace(item), "!")
		method, err := choose(name, "a list of Password, MD5, GSS, SSPI, ScramSHA256 and None",
			"password", "md5", "gss", "sspi", "scram-sha-256", "oauth", "none")
		if err != nil {
			return "", err
		}
		if excluded {
			method = "!" + method
		}
		methods = append(methods, method)
	}
	return strings.Join(methods, ","), nil
}

// sessionAttributes converts the choice between several servers. Every session is read-only here, so a check whether the
// server accepts writes would never succeed. It is replaced by a check for the primary.
func sessionAttributes(value string) (string, error) {
	switch foldKey(value) {
	case "readwrite":
		return "primary", nil
	case "readonly":
		return "standby", nil
	}
	return choose(value, "Any, Primary, Standby, PreferPrimary, PreferStandby, ReadWrite or ReadOnly",
		"any", "primary", "standby", PreferPrimary, "prefer-standby")
}
