<?php
// A client for ticketd's series. Copy this file into your program, and require it.
//
// To try it: php take.php SERIES REFERENCE [YYYY-MM-DD [HIGHEST [FINGERPRINT]]]

/** A refusal, or says that no node has answered in time. */
final class TicketdException extends RuntimeException
{
    /** Such as 'period-closed'. Null unless ticketd itself has refused. */
    public readonly ?string $name;
    /** True if the same call may succeed later. This one may have taken effect. */
    public readonly bool $retry;

    /** $status is 0 if no node has answered. $details has values such as 'earliest_date'. */
    public function __construct(
        string $message,
        public readonly int $status = 0,
        public readonly array $details = [],
    ) {
        parent::__construct($message, $status);
        $this->name = is_string($details['name'] ?? null) ? $details['name'] : null;
        $this->retry = ($details['retry'] ?? in_array($status, [0, 408, 429, 507])) === true;
    }
}

/** Talks to one cluster. Create it once, so that it reuses its connections. */
final class TicketdClient
{
    private CurlHandle $curl;

    /** Reads missing arguments from the environment. */
    public function __construct(
        private array $nodes = [],
        ?string $token = null,
        ?string $caFile = null,
        private ?float $retrySeconds = null,
    ) {
        $this->nodes = $nodes ?: explode(',', getenv('NODES') ?: 'http://127.0.0.1:8000');
        $seconds = getenv('RETRY_SECONDS');
        $this->retrySeconds ??= is_numeric($seconds) ? (float) $seconds : 15;
        $headers = ['Accept: application/json, application/problem+json'];
        if ($token = trim($token ?? (string) getenv('TICKETD_TOKEN'))) {
            $headers[] = "Authorization: Bearer $token";
        }
        $this->curl = curl_init();
        curl_setopt_array($this->curl, [
            CURLOPT_CUSTOMREQUEST => 'PUT', CURLOPT_HTTPHEADER => $headers,
            CURLOPT_RETURNTRANSFER => true, CURLOPT_TIMEOUT => 3, CURLOPT_PATH_AS_IS => true,
            CURLOPT_FOLLOWLOCATION => false, CURLOPT_PROXY => '', // the token goes only to $nodes
        ]);
        if ($caFile ??= getenv('TICKETD_TLS_CA')) {
            curl_setopt($this->curl, CURLOPT_CAINFO, $caFile);
        }
    }

    /** Creates the series unless it exists. The definition has keys such as 'format'. */
    public function create(string $series, array $definition = []): void
    {
        $this->put([$series], $definition, fn ($reply) => ($reply['name'] ?? null) === $series);
    }

    /**
     * Gives the reference the next number, or returns the one that it has. The reference is a
     * random UUID that you have stored with the document. $highest is your newest number, so that
     * a series that has fallen behind does not repeat it.
     */
    public function take(
        string $series,
        string $reference,
        ?string $date = null,
        ?string $highest = null,
        ?string $fingerprint = null,
        ?string $period = null,
    ): string {
        return $this->put(
            [$series, 'refs', $reference],
            compact('date', 'highest', 'fingerprint', 'period'),
            fn ($reply) => self::isDocument($reply, $reference, 'issued') && isset($reply['text']),
        )['text'];
    }

    /** Voids the reference and its number. Pass the fingerprint of its take. */
    public function void(
        string $series,
        string $reference,
        string $reason,
        ?string $fingerprint = null,
    ): void {
        $this->put(
            [$series, 'refs', $reference, 'void'],
            compact('reason', 'fingerprint'),
            fn ($reply) => self::isDocument($reply, $reference, 'void'),
        );
    }

    /** Asks one node after the other until one refuses, or sends the expected reply. */
    private function put(array $segments, array $parameters, callable $isExpected): array
    {
        if (in_array('', $segments, true)) {
            throw new InvalidArgumentException('the series or the reference is missing');
        }
        $path = '/series/' . implode('/', array_map('rawurlencode', $segments));
        $query = http_build_query(array_diff($parameters, ['']), '', '&');
        $deadline = hrtime(true) + $this->retrySeconds * 1e9;
        $named = null; // says more than the silence of another node
        while (true) {
            $node = trim(reset($this->nodes), ' /');
            curl_setopt($this->curl, CURLOPT_URL, rtrim("$node$path?$query", '?'));
            $body = curl_exec($this->curl);
            $status = $body === false ? 0 : curl_getinfo($this->curl, CURLINFO_RESPONSE_CODE);
            $reply = (array) json_decode((string) $body, true);
            if ($status === 200 && $isExpected($reply)) {
                return $reply;
            }
            $cause = curl_error($this->curl) ?: "$status " . ($reply['detail'] ?? $body);
            if ($status !== 0 && $status !== 200) {
                $refusal = new TicketdException($cause, $status, $reply);
                if ($status < 502 || $status > 504) {
                    throw $refusal;
                }
                $named = $refusal->name ? $refusal : $named;
            }
            array_push($this->nodes, array_shift($this->nodes));
            if (hrtime(true) > $deadline) {
                throw $named ?? new TicketdException("$node: $cause");
            }
            usleep(100_000);
        }
    }

    private static function isDocument(array $reply, string $reference, string $state): bool
    {
        return ($reply['reference'] ?? null) === $reference && ($reply['state'] ?? null) === $state;
    }
}

/** Takes one number with a client of its own. */
function take(string $series, string $reference, string ...$more): string
{
    return (new TicketdClient())->take($series, $reference, ...$more);
}

if (PHP_SAPI === 'cli' && realpath($_SERVER['SCRIPT_FILENAME'] ?? '') === __FILE__) {
    try {
        echo take(...array_slice($argv, 1)), "\n";
    } catch (Exception $error) {
        fwrite(STDERR, $error->getMessage() . "\n");
        exit(1);
    }
}
