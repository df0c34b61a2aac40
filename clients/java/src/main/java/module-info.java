/** A client for ticketd. Begin with {@link ticketd.Cluster}. */
module ticketd {
  exports ticketd;
}
