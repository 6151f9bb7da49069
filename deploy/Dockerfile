# Run in the repository's root: docker build -f deploy/Dockerfile -t localhost/brokersim:dev .
# `make image` builds the same image without Docker, and a test keeps the settings of the two equal.
FROM --platform=$BUILDPLATFORM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG TARGETARCH
ARG VERSION=devel
RUN CGO_ENABLED=0 GOARCH=$TARGETARCH go build -trimpath -ldflags "-s -w -X main.version=$VERSION" -o /out/brokersim ./cmd/brokersim \
 && mkdir /out/empty

FROM scratch
COPY --from=build /out/brokersim /usr/local/bin/brokersim
COPY --from=build --chown=65532:65532 /out/empty /data
COPY --from=build --chown=65532:65532 /out/empty /tls
COPY deploy/defaults.properties /etc/brokersim/defaults.properties
COPY LICENSE /LICENSE
COPY cmd/internal/notices/NOTICES.txt /NOTICES.txt
ENV PATH=/usr/local/bin
ENV BROKERSIM_UP_LISTEN=0.0.0.0
ENV BROKERSIM_UP_PROPERTIES=/etc/brokersim/defaults.properties
ENV BROKERSIM_UP_CONTROL=8080
ENV BROKERSIM_CONTROL=8080
USER 65532:65532
EXPOSE 9092/tcp 9093/tcp 9094/tcp
HEALTHCHECK --interval=5s --timeout=20s CMD ["brokersim","ready"]
ENTRYPOINT ["brokersim"]
CMD ["up"]
