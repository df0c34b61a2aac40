<?php
// Calls take.php, one call at a time. support/drivers.py describes the input and the output.
require __DIR__ . '/../../../examples/take.php';

$objects = [[null, null, null]];
while ($line = fgets(STDIN)) {
    [$tag, $target, $command, $text] = explode(' ', rtrim($line, "\n"));
    parse_str($text, $given);
    [$client, $series, $definition] = $objects[$target];
    try {
        $result = match ($command) {
            'client' => [new TicketdClient(
                isset($given['nodes']) ? explode(',', $given['nodes']) : [],
                $given['token'] ?? null, $given['ca'] ?? null, $given['retry'] ?? null,
            ), null, null],
            'series' => [$client, $given['name'], array_diff_key($given, ['name' => 0])],
            'create' => $client->create($series, $definition),
            'take' => $client->take($series, ...$given),
            'void' => $client->void($series, ...$given),
        };
        $objects[$tag] = $result;
        $fields = ['value' => is_string($result) ? $result : ''];
    } catch (TicketdException $error) {
        $fields = ['error' => $error->name ?? ($error->status ? '' : 'unavailable'),
            'status' => $error->status, 'retry' => json_encode($error->retry),
            'message' => $error->getMessage(), 'details' => http_build_query($error->details)];
    } catch (InvalidArgumentException $error) {
        $fields = ['error' => 'invalid', 'message' => $error->getMessage()];
    }
    echo "$tag ", http_build_query($fields), "\n";
}
