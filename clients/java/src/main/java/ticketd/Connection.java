package ticketd;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.channels.SocketChannel;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * An HTTP/1.1 connection to one address of a URL, for one thread at a time. The JDK's HttpClient
 * does not fit: it looks the name up for each request, and cannot send the name to a given address.
 *
 * <p>An alarm closes the connection when an exchange is late, or when it has been idle for long. An
 * interrupt closes it too, because it is a channel. Times are in nanoseconds.
 */
final class Connection {
  /** Configures new connections. {@code tls} is null if no URL has https. */
  record Options(SSLSocketFactory tls, long connectTimeout, Alarms alarms) {}

  private static final long MAX_IDLE_TIME = SECONDS.toNanos(30);

  final InetAddress address;
  private final URI url;
  private final Options options;
  private final SocketChannel channel;
  private Socket socket;
  private ResponseReader reader;
  private Alarms.Alarm alarm;

  /** Connects within the timeout. The first exchange does the handshake of TLS. */
  Connection(URI url, InetAddress address, Options options, long timeout) throws IOException {
    this.url = url;
    this.address = address;
    this.options = options;
    channel = SocketChannel.open();
    try {
      channel.socket().setTcpNoDelay(true);
      channel.socket().connect(new InetSocketAddress(address, port()),
          (int) Math.max(1, Math.min(NANOSECONDS.toMillis(timeout), Integer.MAX_VALUE)));
    } finally {
      if (!channel.isConnected()) channel.close();
    }
  }

  /** Sends a request and reads its response. Closes the connection unless it can be used again. */
  Node.Response exchange(byte[] request, long deadline) throws IOException {
    long limit = deadline;
    boolean staysOpen = false;
    try {
      if (socket == null) {
        long now = System.nanoTime();
        limit = now + Math.min(deadline - now, options.connectTimeout);
        closeAt(limit);
        socket = Settings.isSecure(url) ? handshake() : channel.socket();
        reader = new ResponseReader(socket.getInputStream());
        limit = deadline;
      }
      closeAt(limit);
      socket.getOutputStream().write(request);
      Node.Response response = reader.read();
      closeAt(System.nanoTime() + MAX_IDLE_TIME);
      staysOpen = reader.mayContinue();
      return response;
    } catch (IOException e) {
      if (System.nanoTime() - limit < 0) throw e;
      throw new SocketTimeoutException((socket == null ? "handshake" : "request") + " timed out");
    } finally {
      if (!staysOpen) close();
    }
  }

  boolean isOpen() {
    return channel.isOpen();
  }

  /** Returns false if the host has moved, or if it has sent something unasked, such as a 408. */
  boolean isReusableFor(List<InetAddress> current) {
    try {
      return current.contains(address) && channel.socket().getInputStream().available() == 0;
    } catch (IOException e) {
      return false;
    }
  }

  void close() {
    if (alarm != null) alarm.cancel();
    closeChannel();
  }

  private int port() {
    return url.getPort() >= 0 ? url.getPort() : Settings.isSecure(url) ? 443 : 80;
  }

  /** Checks the certificate against the URL's host, whatever the address is. */
  private Socket handshake() throws IOException {
    String host = url.getHost().replaceAll("^\\[|]$|\\.$", "");
    var secure = (SSLSocket) options.tls.createSocket(channel.socket(), host, port(), true);
    var parameters = secure.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    boolean isAddress = host.matches("[\\d.]+|.*:.*");
    // By default, the server does not learn a name that has no dot.
    if (!isAddress) parameters.setServerNames(List.of(new SNIHostName(host)));
    secure.setSSLParameters(parameters);
    secure.startHandshake();
    return secure;
  }

  private void closeAt(long time) {
    Alarms.Alarm earlier = alarm; // Without any alarm, their thread would end in between.
    alarm = options.alarms.after(time - System.nanoTime(), this::closeChannel);
    if (earlier != null) earlier.cancel();
  }

  /** Bypasses TLS, whose close() may wait for the node. */
  private void closeChannel() {
    try {
      channel.close();
    } catch (IOException e) {
      Background.warn("cannot close a connection to " + url + ": " + e);
    }
  }
}
