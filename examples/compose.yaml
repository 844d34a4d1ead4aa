# Three frontends and three backends on one machine: docs/compose.md.
x-node: &node
  image: dorisgo
  restart: unless-stopped
  stop_grace_period: 1m
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging: {options: {max-size: 100m, max-file: "5"}}

x-environment: &environment
  DORISGO_FRONTENDS: fe1:9020, fe2:9020, fe3:9020
  # This machine, as a container sees it: the second address is Docker Desktop's.
  DORISGO_PASSWORDLESS_FROM: gateway, 192.168.65.1

x-frontend: &frontend
  <<: *node
  command: fe start

x-backend: &backend
  <<: *node
  command: be start

x-frontend-environment: &frontend-environment
  <<: *environment
  # Backends publish the ports that they listen on, so clients outside find them there.
  DORISGO_STREAMLOAD_REDIRECT_POLICY: same-host

services:
  fe1:
    <<: *frontend
    environment: {<<: *frontend-environment, DORISGO_ADVERTISE_HOST: fe1}
    ports: ["127.0.0.1:9030:9030", "127.0.0.1:8030:8030"]
    volumes: ["fe1:/data", "token:/config"]
  fe2:
    <<: *frontend
    environment: {<<: *frontend-environment, DORISGO_ADVERTISE_HOST: fe2}
    ports: ["127.0.0.1:9031:9030", "127.0.0.1:8031:8030"]
    volumes: ["fe2:/data", "token:/config"]
  fe3:
    <<: *frontend
    environment: {<<: *frontend-environment, DORISGO_ADVERTISE_HOST: fe3}
    ports: ["127.0.0.1:9032:9030", "127.0.0.1:8032:8030"]
    volumes: ["fe3:/data", "token:/config"]
  be1:
    <<: *backend
    environment: {<<: *environment, DORISGO_ADVERTISE_HOST: be1, DORISGO_WEBSERVER_PORT: 8041}
    ports: ["127.0.0.1:8041:8041"]
    volumes: ["be1:/data", "token:/config"]
  be2:
    <<: *backend
    environment: {<<: *environment, DORISGO_ADVERTISE_HOST: be2, DORISGO_WEBSERVER_PORT: 8042}
    ports: ["127.0.0.1:8042:8042"]
    volumes: ["be2:/data", "token:/config"]
  be3:
    <<: *backend
    environment: {<<: *environment, DORISGO_ADVERTISE_HOST: be3, DORISGO_WEBSERVER_PORT: 8043}
    ports: ["127.0.0.1:8043:8043"]
    volumes: ["be3:/data", "token:/config"]
  # One more, which starts only when it is named.
  be4:
    <<: *backend
    profiles: [more]
    environment: {<<: *environment, DORISGO_ADVERTISE_HOST: be4, DORISGO_WEBSERVER_PORT: 8044}
    ports: ["127.0.0.1:8044:8044"]
    volumes: ["be4:/data", "token:/config"]

volumes: {token: , fe1: , fe2: , fe3: , be1: , be2: , be3: , be4: }
