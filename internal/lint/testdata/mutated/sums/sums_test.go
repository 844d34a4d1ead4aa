package sums

import (
	"fmt"
	"testing"
)

func TestPrint(*testing.T) {
	n := 1
	step(&n)
	fmt.Println([]int{sum(5, 6), n})
}
