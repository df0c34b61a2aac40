// Calls a copy of Take.java. support/client_drivers.py describes the input and the output.
import java.util.HashMap;
import java.util.Scanner;
import ticketd.Take;

public class Driver {
  static String call(Take.Client client, String[] words) throws Take.Failure, InterruptedException {
    var given = new HashMap<String, String>();
    for (int index = 2; index < words.length; index++) {
      String[] pair = words[index].split("=", 2);
      given.put(pair[0], pair[1]);
    }
    String reference = given.remove("reference");
    if (words[0].equals("take")) return client.take(words[1], reference, given);
    if (words[0].equals("create")) client.create(words[1], given);
    else client.voidReference(words[1], reference, given.get("reason"), given.get("fingerprint"));
    return "";
  }

  public static void main(String[] args) throws InterruptedException {
    var client = new Take.Client();
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      try {
        System.out.println(call(client, lines.nextLine().split("\\|")));
      } catch (Take.Failure error) {
        System.out.printf("%s|%d|%b|%s|%s%n", error.name(), error.status(), error.retry(),
            error.detail("earliest_date"), error.getMessage().replace('\n', ' '));
      } catch (IllegalArgumentException error) {
        System.out.println("invalid argument");
      }
    }
  }
}
