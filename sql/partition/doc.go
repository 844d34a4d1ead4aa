// Package partition connects values with partitions: it reads bounds ([Parse]), finds the
// partition of a row ([Locator]) and those that a condition needs ([Prune]), and works out
// which ones a load or the calendar asks for ([Needed], [Due]). It is pure: package meta
// keeps the partitions, and knows their bounds only as keys that compare byte by byte.
package partition
