# Like the distroless image: the libraries of its Debian packages, and no shell. A program that needs another one does not start.
FROM hexcab-offline/debian:13 AS packages
RUN mkdir -p /out/tmp && chmod 1777 /out/tmp \
    && dpkg --listfiles libc6 libgcc-s1 libgomp1 libssl3t64 libstdc++6 libzstd1 zlib1g | grep ^/usr/lib \
        | tar --create --no-recursion --files-from=- /lib* | tar --extract --directory=/out

FROM scratch
COPY --from=packages /out/ /
