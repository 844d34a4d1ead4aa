.PHONY: all
# buf starts several copies of each plugin at once, and each would compile it. So they are built first.
all:
	../provide buf
	go tool protoc-gen-go --version
	go tool protoc-gen-go-grpc --version
	../../bin/buf generate ../../rpc --config buf.yaml --template buf.gen.yaml
