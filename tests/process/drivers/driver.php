<?php
// Calls take.php. support/client_drivers.py describes the input and the output.
require __DIR__ . '/../../../examples/take.php';

$client = new TicketdClient();
while ($line = fgets(STDIN)) {
    [$action, $series] = $words = explode('|', rtrim($line, "\n"));
    $pairs = array_map(fn ($word) => explode('=', $word, 2), array_slice($words, 2));
    $given = array_column($pairs, 1, 0);
    try {
        echo match ($action) {
            'create' => $client->create($series, $given),
            'take' => $client->take($series, ...$given),
            'void' => $client->void($series, ...$given),
        }, "\n";
    } catch (TicketdException $error) {
        echo implode('|', [$error->name, $error->status, json_encode($error->retry),
            $error->details['earliest_date'] ?? '', strtr($error->getMessage(), "\n", ' ')]), "\n";
    } catch (InvalidArgumentException) {
        echo "invalid argument\n";
    }
}
