package ticketd;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.Future;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * An HTTP/1.1 connection to one address of a URL, for one thread at a time. The JDK's HttpClient
 * does not fit: it looks the name up for each request, and cannot send the name to a given address.
 *
 * <p>A timer closes the connection when an exchange is late, or when it has been idle for long. An
 * interrupt closes it too, because it is a channel. Times are in nanoseconds.
 */
final class Connection {
  /** Configures new connections. {@code tls} is null if no URL has https. */
  record Options(SSLSocketFactory tls, long connectTimeout) {}

  private static final long MAX_IDLE_TIME = SECONDS.toNanos(30);

  private final URI url;
  private final InetAddress address;
  private final Options options;
  private final SocketChannel channel;
  private Socket socket;
  private ResponseReader reader;
  private Future<?> timer;

  /** The first exchange connects. */
  Connection(URI url, InetAddress address, Options options) throws IOException {
    this.url = url;
    this.address = address;
    this.options = options;
    channel = SocketChannel.open();
  }

  /** Sends a request and reads its response. Closes the connection unless it can be used again. */
  Node.Response exchange(byte[] request, long deadline) throws IOException, InterruptedException {
    long limit = deadline;
    boolean staysOpen = false;
    try {
      if (socket == null) {
        long now = System.nanoTime();
        limit = now + Math.min(deadline - now, options.connectTimeout);
        closeAt(limit);
        connect();
        limit = deadline;
      }
      closeAt(limit);
      socket.getOutputStream().write(request);
      Node.Response response = reader.read();
      closeAt(System.nanoTime() + MAX_IDLE_TIME);
      staysOpen = reader.mayContinue();
      return response;
    } catch (IOException e) {
      if (Thread.interrupted()) throw new InterruptedException();
      if (System.nanoTime() - limit < 0) throw e;
      throw new SocketTimeoutException((socket == null ? "connect" : "request") + " timed out");
    } finally {
      if (!staysOpen) close();
    }
  }

  boolean isOpen() {
    return channel.isOpen();
  }

  /** Returns false if the host has moved, or if it has sent something unasked, such as a 408. */
  boolean isReusableFor(InetAddress current) {
    try {
      return address.equals(current) && channel.socket().getInputStream().available() == 0;
    } catch (IOException e) {
      return false;
    }
  }

  void close() {
    if (timer != null) timer.cancel(false);
    closeChannel();
  }

  private void connect() throws IOException {
    boolean isSecure = Settings.isSecure(url);
    int port = url.getPort() >= 0 ? url.getPort() : isSecure ? 443 : 80;
    Socket plain = channel.socket();
    plain.setTcpNoDelay(true);
    plain.connect(new InetSocketAddress(address, port));
    socket = isSecure ? handshake(plain, port) : plain;
    reader = new ResponseReader(socket.getInputStream());
  }

  /** Checks the certificate against the URL's host, whatever the address is. */
  private Socket handshake(Socket plain, int port) throws IOException {
    String host = url.getHost().replaceAll("^\\[|]$|\\.$", "");
    var secure = (SSLSocket) options.tls.createSocket(plain, host, port, true);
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
    if (timer != null) timer.cancel(false);
    timer = Background.runAfter(time - System.nanoTime(), this::closeChannel);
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
