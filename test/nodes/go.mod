module dorisgo/test/nodes

go 1.27
