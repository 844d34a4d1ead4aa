package sums

const factor = 1

func sum(a, b int) (n int) {
	defer func() { n *= factor }()
	return a + b
}

func step(n *int) { *n++ }
