// Package logging writes structured logs in the form that operators of Honua expect:
// lines of "[Information] message key=value …", or JSON. Each component has a minimum
// level, which can change while the program runs.
//
// The attribute "component" names the component: logger.With("component", "gitsync").
package logging
