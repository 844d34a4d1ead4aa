# The .proto files live in rpc/; this file is handed to buf with --config so
# that rpc/ holds nothing but .proto and generated code.
version: v2
lint:
  use:
    - MINIMAL
  except:
    # Packages are named like their Go package, without a version suffix.
    - PACKAGE_DIRECTORY_MATCH
breaking:
  use:
    - WIRE
    # Stored data and older nodes still have what is deleted, even if its number is reserved.
    - FIELD_NO_DELETE
    - ENUM_VALUE_NO_DELETE
    - RPC_NO_DELETE
