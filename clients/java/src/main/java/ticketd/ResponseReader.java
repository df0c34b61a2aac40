package ticketd;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the responses of one connection, as RFC 9112 frames them. Its errors quote nothing, because
 * a proxy may echo the token.
 */
final class ResponseReader {
  private static final int MAX_HEAD_BYTES = 64 << 10;
  private static final int MAX_BODY_BYTES = 16 << 20;
  private static final Pattern STATUS = Pattern.compile("HTTP/1\\.([01]) (\\d{3})(?: .*)?",
      Pattern.DOTALL);
  private static final Pattern LENGTH = Pattern.compile("\\d{1,15}");
  private static final Pattern CHUNK = Pattern.compile("(\\p{XDigit}{1,15})\\s*(?:;.*)?");

  private final InputStream input;
  /** How many more bytes the current head or body may have. */
  private int bytesLeft;
  private boolean isLast;

  ResponseReader(InputStream input) {
    this.input = new BufferedInputStream(input);
  }

  /** Returns the next response, after skipping any with a status of 1xx. */
  Node.Response read() throws IOException {
    bytesLeft = MAX_HEAD_BYTES;
    while (true) {
      Matcher line = match(STATUS, readLine(), "status line");
      Map<String, String> headers = readHeaders();
      int status = Integer.parseInt(line.group(2));
      if (status < 200) continue;
      isLast = line.group(1).equals("0")
          || headers.getOrDefault("connection", "").contains("close");
      byte[] body = status == 204 || status == 304 ? new byte[0] : readBody(headers);
      return new Node.Response(status, new String(body, UTF_8),
          "true".equals(headers.get("idempotency-replayed")));
    }
  }

  /** Returns true if another request may follow the last response. */
  boolean mayContinue() throws IOException {
    return !isLast && input.available() == 0;
  }

  /** Returns names and values in lowercase. The values of a repeated name are joined. */
  private Map<String, String> readHeaders() throws IOException {
    var headers = new HashMap<String, String>();
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      String[] parts = line.toLowerCase(Locale.ROOT).split(":", 2);
      if (parts.length < 2) throw new ProtocolException("the response has a broken header");
      headers.merge(parts[0], parts[1].strip(), (first, second) -> first + "," + second);
    }
    return headers;
  }

  private byte[] readBody(Map<String, String> headers) throws IOException {
    bytesLeft = MAX_BODY_BYTES;
    if (headers.containsKey("transfer-encoding")) return readChunks();
    String length = headers.get("content-length");
    if (length != null) return readBytes(Long.parseLong(match(LENGTH, length, "length").group()));
    isLast = true;
    byte[] body = input.readNBytes(MAX_BODY_BYTES + 1);
    count(body.length);
    return body;
  }

  private byte[] readChunks() throws IOException {
    var body = new ByteArrayOutputStream();
    while (true) {
      long size = Long.parseLong(match(CHUNK, readLine(), "chunk").group(1), 16);
      if (size == 0) break;
      body.writeBytes(readBytes(size));
      if (!readLine().isEmpty()) throw new ProtocolException("the response has a broken chunk");
    }
    readHeaders(); // the trailer
    return body.toByteArray();
  }

  private byte[] readBytes(long size) throws IOException {
    count(size);
    byte[] bytes = input.readNBytes((int) size);
    if (bytes.length < size) throw cutOff();
    return bytes;
  }

  private String readLine() throws IOException {
    var line = new StringBuilder();
    while (true) {
      count(1);
      int next = input.read();
      if (next < 0) throw cutOff();
      if (next == '\n') return line.toString().stripTrailing();
      line.append((char) next);
    }
  }

  private void count(long bytes) throws ProtocolException {
    if (bytes > bytesLeft) throw new ProtocolException("the response is too long");
    bytesLeft -= (int) bytes;
  }

  private static Matcher match(Pattern pattern, String text, String part) throws ProtocolException {
    Matcher matcher = pattern.matcher(text);
    if (!matcher.matches()) throw new ProtocolException("the response has a broken " + part);
    return matcher;
  }

  private static EOFException cutOff() {
    return new EOFException("the connection was closed before the end of the response");
  }
}
