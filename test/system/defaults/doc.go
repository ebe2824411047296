// Package defaults checks that nothing becomes readable that no person or policy decided to publish (I40). Its test uses the
// files of `honua init` and `honua cluster init` as they are, and reads as a stranger, directly and through the manual's
// proxies. It has the build tag system, and needs PostGIS, nginx and HAProxy.
package defaults
