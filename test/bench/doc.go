// Command bench measures what users notice, on real clusters of test/lib/harness. Every node is a separate process,
// and all of them use loopback.
//
//	go run ./test/bench                       # everything
//	go run ./test/bench -run gooddisks -n 20  # one measurement
//	go run ./test/bench -list
//
// It prints a table, and writes two files to the folder -out. results.jsonl has an object for each figure, with all
// single values, the load of the machine and the versions. results.txt has the same values for benchstat. Measurements
// that compare two things alternate between them in one run. It exits with 1 if a figure misses its goal; see goal.
package main
