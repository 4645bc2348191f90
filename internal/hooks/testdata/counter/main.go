// Each line of the input counts, and prints the result. The tests name lines of this file.
package main

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"strings"
)

var count int

func add() int {
	count++
	n, err := strconv.Atoi(fmt.Sprint(count))
	if err != nil {
		panic(unused())
	}
	return n
}

func unused() int {
	return count
}

func main() {
	fmt.Println(strings.Join(os.Args[1:], " "))
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		fmt.Println(add())
	}
}
