# docker compose -f deploy/compose.yaml up
# Clients on this machine use localhost:29092, and other services of this file use brokersim:19092.
# To kill a broker: docker compose -f deploy/compose.yaml exec brokersim brokersim kill 1
name: brokersim
services:
  brokersim:
    image: localhost/brokersim:dev
    build:
      context: ..
      dockerfile: deploy/Dockerfile
    command:
      - up
      - --advertise=localhost:29092
      - --listener=inside=brokersim:19092
      - --listener=local=localhost:18092@127.0.0.1
      - --topic=orders:3:2
      - --data-dir=/data
    environment:
      BROKERSIM_BROKERS: localhost:18092,localhost:18093,localhost:18094 # for subcommands in this container
    ports:
      - 127.0.0.1:29092-29094:9092-9094
    volumes:
      - data:/data
    read_only: true
    cap_drop: [ALL]

  # Put your own service here.
  producer:
    image: localhost/brokersim:dev
    pull_policy: never
    command: [produce, orders, one pizza, --remote, --brokers=brokersim:19092]
    healthcheck:
      disable: true
    depends_on:
      brokersim:
        condition: service_healthy

volumes:
  data:
