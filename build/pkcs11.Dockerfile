# The server's image for the pkcs11 seal. The usual image has no C library, so it cannot load a PKCS#11 library.
# This image is Debian with the server, the pkcs11 plugin and the Debian packages that PACKAGES lists.
# If Debian has no package for your library, use this image as a base image and add the library.
#
#   docker build -f build/pkcs11.Dockerfile --build-arg PACKAGES=opensc-pkcs11 -t strongroom-pkcs11:$(build/version -chart) .

# cgo needs the target's compiler, so this stage runs on the target platform.
FROM golang:1.27-bookworm AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG TARGETARCH
ARG VERSION
ARG REVISION
ARG BUILD_DATE
RUN go run ./build/package -version "${VERSION:-$(build/version)}" -arch "$TARGETARCH" -system linux -out /dist \
 && mkdir /out /out/server /out/plugin \
 && tar -xzf /dist/strongroom-[0-9]*.tar.gz -C /out/server --strip-components=1 \
 && tar -xzf /dist/strongroom-kms-pkcs11-*.tar.gz -C /out/plugin --strip-components=1

FROM debian:bookworm-slim AS server
ARG PACKAGES
# The user comes first, so that no package takes its ID.
RUN groupadd -g 1000 vault && useradd -r -u 100 -g vault -m vault \
 && install -d -o vault -g vault /vault /vault/config /vault/data /vault/file /vault/logs \
 && apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates iproute2 $PACKAGES && rm -r /var/lib/apt/lists/* \
 && ln -s strongroom /usr/bin/vault
COPY --from=build /out/server/strongroom /out/plugin/strongroom-kms-pkcs11 /usr/bin/
COPY --from=build /out/server/LICENSE /out/server/THIRD-PARTY /usr/share/doc/strongroom/
COPY --from=build /out/plugin/LICENSE /out/plugin/THIRD-PARTY /usr/share/doc/strongroom-kms-pkcs11/
COPY --chmod=755 build/image/docker-entrypoint.sh /usr/local/bin/
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
ENV HOME=/home/vault
WORKDIR /
USER 100:1000
EXPOSE 8200/tcp 8201/tcp
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["server", "-dev"]
