# Compiles ticketd, and installs it in an image of its own. In a clone:
#
#   docker build -f package/Dockerfile -t ticketd .
FROM docker.io/mambaorg/micromamba:2.9.0 AS micromamba

FROM docker.io/library/debian:trixie-slim AS build
WORKDIR /source
COPY --from=micromamba /bin/micromamba /usr/bin/
COPY --from=micromamba /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
# Separate steps, so that a change of the sources does not install the tools and libraries again.
COPY scripts/install-tools scripts/
RUN scripts/install-tools /opt/tools
ENV PATH=/opt/tools/bin:$PATH
COPY scripts/setup scripts/
RUN scripts/setup --only package
COPY . .
RUN scripts/package

FROM docker.io/library/debian:trixie-slim
# A fixed uid, so that new images can use existing volumes.
RUN useradd --system --user-group --uid 990 --home-dir /var/lib/ticketd --no-create-home --shell /usr/sbin/nologin ticketd
COPY --from=build /source/build/release/ticketd_*.deb /tmp/ticketd.deb
RUN apt-get update && apt-get install -y --no-install-recommends /tmp/ticketd.deb && rm -rf /var/lib/apt/lists/* /tmp/ticketd.deb
ENV TICKETD_PATH=/var/lib/ticketd
ENV TICKETD_HOST=0.0.0.0
USER 990
VOLUME /var/lib/ticketd
EXPOSE 8000 9000
# The check finds the node by its data in TICKETD_PATH, or else at 127.0.0.1:9000. A node with much
# data may take long to start.
HEALTHCHECK --start-period=10m CMD ["ticketd", "status", "--live"]
ENTRYPOINT ["ticketd"]
