module dorisgo/test/nodes

go 1.26.8
