/** A client for ticketd. Begin with {@link ticketd.Cluster}. */
module ticketd {
  requires java.net.http;

  exports ticketd;
}
