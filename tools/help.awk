# Prints the comments of a Makefile that begin with "## TARGET: " and continue with "## ".
# The targets in the variable first come first.
/^## / {
	if (continued) {
		text[target] = text[target] sprintf("  %-16s %s\n", "", substr($0, 4))
	} else {
		target = order[++count] = substr($2, 1, length($2) - 1)
		text[target] = sprintf("  %-16s %s\n", target, substr($0, length(target) + 6))
	}
}
{ continued = /^## / }
END {
	print "Start here:"
	n = split(first, targets)
	for (i = 1; i <= n; i++) {
		printf "%s", text[targets[i]]
		delete text[targets[i]]
	}
	print "\nOther targets:"
	for (i = 1; i <= count; i++) printf "%s", text[order[i]]
}
