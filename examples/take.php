<?php
// Takes a number of a series: php take.php SERIES REFERENCE [YYYY-MM-DD [HIGHEST]]
// The reference is a random UUID that you have stored with the document. HIGHEST is the newest
// number that you have stored, so that a series that has fallen behind does not repeat it.
define('NODES', explode(',', getenv()['NODES'] ?? 'http://127.0.0.1:8000'));
define('RETRY_SECONDS', (int) (getenv()['RETRY_SECONDS'] ?? 15));
define('TOKEN', trim(getenv()['TICKETD_TOKEN'] ?? ''));
define('TLS_CA', getenv()['TICKETD_TLS_CA'] ?? '');

// Asks one node after the other until one decides. After an error, it is safe to call this again.
function take(string $series, string $reference, string $date = '', string $highest = ''): string
{
    $query = http_build_query(array_filter(compact('date', 'highest'), 'strlen'), '', '&');
    $path = '/series/' . rawurlencode($series) . '/refs/' . rawurlencode($reference)
        . ($query === '' ? '' : "?$query");
    $headers = ['Accept: application/json', ...(TOKEN ? ['Authorization: Bearer ' . TOKEN] : [])];
    $deadline = microtime(true) + RETRY_SECONDS;
    for ($attempt = 0; ; $attempt++) {
        $node = NODES[$attempt % count(NODES)];
        $curl = curl_init($node . $path);
        curl_setopt_array($curl, [
            CURLOPT_CUSTOMREQUEST => 'PUT', CURLOPT_HTTPHEADER => $headers,
            CURLOPT_RETURNTRANSFER => true, CURLOPT_TIMEOUT => 3,
            CURLOPT_FOLLOWLOCATION => false, CURLOPT_PROXY => '', // the token goes only to NODES
        ]);
        if (TLS_CA) {
            curl_setopt($curl, CURLOPT_CAINFO, TLS_CA);
        }
        $body = curl_exec($curl);
        $status = curl_getinfo($curl, CURLINFO_RESPONSE_CODE); // 0 without a response
        $document = $status === 200 ? json_decode((string) $body) : null;
        if (isset($document->reference, $document->text) && $document->reference === $reference) {
            return $document->text;
        }
        if (!in_array($status, [0, 200, 502, 503, 504]) || microtime(true) > $deadline) {
            throw new RuntimeException("$node: " . (curl_error($curl) ?: "$status $body"));
        }
        usleep(100_000);
    }
}

try {
    echo take(...array_slice($argv, 1)), "\n";
} catch (RuntimeException $error) {
    fwrite(STDERR, $error->getMessage() . "\n");
    exit(1);
}
