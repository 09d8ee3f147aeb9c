# The images of `make image`, built by docker or podman: the same program, build/image, makes their files, so both ways give the same.
#
#   docker build --target server   -t strongroom:$(build/version -chart) .
#   docker build --target operator -t strongroom-operator:$(build/version -chart) .
#
# The .git folder stays outside, so say which commit it is:
#   --build-arg VERSION=$(build/version) --build-arg REVISION=$(git rev-parse --short=12 HEAD) --build-arg BUILD_DATE=$(date -u +%Y-%m-%dT%H:%M:%SZ)

# Debian, for the packages of busybox and of the CA certificates.
FROM --platform=$BUILDPLATFORM golang:1.27-bookworm AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG TARGETARCH
ARG VERSION
ARG REVISION
ARG BUILD_DATE
RUN go run ./build/image -rootfs -version "${VERSION:-$(build/version)}" -arch "$TARGETARCH" -out /out \
 && for image in strongroom strongroom-operator; do mkdir "/out/$image" && tar -xpf "/out/$image.tar" -C "/out/$image" --numeric-owner; done

FROM scratch AS operator
COPY --from=build /out/strongroom-operator/ /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
WORKDIR /
USER 65532:65532
EXPOSE 8080/tcp 8081/tcp
ENTRYPOINT ["/strongroom-operator"]

# The last, so that it is what a build without --target makes.
FROM scratch AS server
COPY --from=build /out/strongroom/ /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
ENV HOME=/home/vault
WORKDIR /
USER 100:1000
EXPOSE 8200/tcp 8201/tcp
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["server", "-dev"]
