# Three nodes on one machine. Compose reads the secret from .env, also for later commands:
#   (umask 077; echo "DISTER_SECRET=$(openssl rand -hex 32)" > .env)
#   docker compose up --detach
# On three machines, run one service on each, publish ports 4166 and 4167, and set DISTER_PEERS and DISTER_IP to real addresses.

x-node: &node
  image: dister:0.7.0 # the Containerfile has the commands that build it
  restart: unless-stopped
  # A graceful stop takes up to eight seconds.
  stop_grace_period: 15s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: 65536
  networks: [dister]

x-environment: &environment
  DISTER_GROUP: example.group
  DISTER_MINNODE: "3"
  DISTER_PEERS: one,two,three
  # The API has no TLS here.
  DISTER_API_INSECURE: "true"
  # Host names of the API.
  DISTER_API_HOSTS: one,two,three
  DISTER_SECRET: ${DISTER_SECRET:?set it to a long random text, the same for all nodes}

services:
  one:
    <<: *node
    hostname: one
    environment:
      <<: *environment
      DISTER_NAME: one
    volumes: ["one:/data"]
    ports: ["127.0.0.1:4168:4168"]
  two:
    <<: *node
    hostname: two
    environment:
      <<: *environment
      DISTER_NAME: two
    volumes: ["two:/data"]
    ports: ["127.0.0.1:4268:4168"]
  three:
    <<: *node
    hostname: three
    environment:
      <<: *environment
      DISTER_NAME: three
    volumes: ["three:/data"]
    ports: ["127.0.0.1:4368:4168"]

volumes:
  one:
  two:
  three:

# Everything in this network can use the API without a password.
networks:
  dister:
