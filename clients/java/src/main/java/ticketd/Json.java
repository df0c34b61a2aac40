package ticketd;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** Reads and writes JSON, which the standard library cannot. */
final class Json {
  private static final Pattern LITERAL = Pattern.compile("true|false|null|-?\\d[\\d.eE+-]{0,40}");
  private static final int MAX_DEPTH = 16;

  private final String input;
  private int at;

  private Json(String input) {
    this.input = input;
  }

  /** Returns the fields of an object. Any other text has none. */
  static Map<String, Object> parse(String text) {
    try {
      var json = new Json(text);
      json.expect('{');
      var fields = json.object(0);
      return text.substring(json.at).isBlank() ? fields : Map.of();
    } catch (IllegalArgumentException | IndexOutOfBoundsException notJson) {
      return Map.of();
    }
  }

  /** Returns a field that is a string, or "". */
  static String text(Map<?, ?> fields, String name) {
    return fields.get(name) instanceof String text ? text : "";
  }

  static String quote(String text) {
    var quoted = new StringBuilder("\"");
    for (char c : text.toCharArray()) {
      if (c < ' ' || c == '"' || c == '\\') {
        quoted.append(String.format("\\u%04x", (int) c));
      } else {
        quoted.append(c);
      }
    }
    return quoted.append('"').toString();
  }

  private Map<String, Object> object(int depth) {
    var fields = new HashMap<String, Object>();
    elements('}', () -> {
      expect('"');
      String name = string();
      expect(':');
      fields.put(name, value(depth + 1));
    });
    return Collections.unmodifiableMap(fields);
  }

  private Object value(int depth) {
    if (skip('"')) {
      return string();
    } else if (depth < MAX_DEPTH && skip('{')) {
      return object(depth);
    } else if (depth < MAX_DEPTH && skip('[')) {
      var values = new ArrayList<>();
      elements(']', () -> values.add(value(depth + 1)));
      return Collections.unmodifiableList(values);
    }
    var literal = LITERAL.matcher(input).region(at, input.length());
    String word = literal.lookingAt() ? literal.group() : "";
    at += word.length();
    return switch (word) {
      case "true" -> true;
      case "false" -> false;
      case "null" -> null;
      default -> new BigDecimal(word);
    };
  }

  private void elements(char end, Runnable readOne) {
    if (!skip(end)) {
      do {
        readOne.run();
      } while (skip(','));
      expect(end);
    }
  }

  private String string() {
    var text = new StringBuilder();
    for (char c = input.charAt(at++); c != '"'; c = input.charAt(at++)) {
      if (c != '\\') {
        text.append(c);
      } else if (input.charAt(at++) == 'u') {
        text.append((char) Integer.parseInt(input, at, at + 4, 16));
        at += 4;
      } else {
        text.append("\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(input.charAt(at - 1))));
      }
    }
    return text.toString();
  }

  private boolean skip(char wanted) {
    while (input.charAt(at) <= ' ') at++;
    boolean isNext = input.charAt(at) == wanted;
    at += isNext ? 1 : 0;
    return isNext;
  }

  private void expect(char wanted) {
    if (!skip(wanted)) throw new IllegalArgumentException("expected " + wanted);
  }
}
