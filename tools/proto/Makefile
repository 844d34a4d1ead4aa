.PHONY: all
all:
	../provide buf
	../../bin/buf generate ../../rpc --config buf.yaml --template buf.gen.yaml
