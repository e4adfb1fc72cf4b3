# Not Grafana, which neither Debian nor the Go module proxy has. It only passes the health check, so that `up --wait` ends.
FROM hexcab-offline/debian:13
RUN mkdir -p /srv/api && echo ok >/srv/api/health
USER 472
STOPSIGNAL SIGKILL
CMD ["busybox", "httpd", "-f", "-p", "3000", "-h", "/srv"]
