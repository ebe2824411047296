// Command mutants removes checks from a package, one at a time, and lists those whose absence no test of the package notices.
//
// It knows these kinds of removed checks:
//
//   - a condition that leads to a refusal, or hides something, is never true;
//   - one operand of && or || is dropped;
//   - an assignment is dropped, or a field of a literal is not set;
//   - a loop that checks its items stops after the first one.
//
// All of them are built into one test program per package, which asks an environment variable which check to remove.
// The tree stays as it is, because the changed files are only an overlay for the build. At first each test runs alone,
// to see which checks it reaches. A removed check is then tried with those tests only.
package main
