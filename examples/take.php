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

    /** Other refusals may come from one node's access file, disk, version or proxy. */
    public function isFromCluster(): bool
    {
        return in_array($this->status, [409, 410, 422])
            || in_array($this->status, [400, 404, 413]) && $this->name && $this->name != 'no-route';
    }

    /** Adds to a refusal that another attempt, if there is one, may have taken effect. */
    public function after(?self $doubt): self
    {
        return $doubt === null ? $this : new self(
            "$this->message; another attempt may have taken effect: $doubt->message",
            $this->status,
            ['retry' => true, 'done' => 'unknown'] + $this->details,
        );
    }
}

/** Talks to one cluster. Create it once, so that it reuses its connections. */
final class TicketdClient
{
    private const DEFAULT_URL = 'http://127.0.0.1:8000';
    private const NOT_TICKETD = ' (port 8000 does not answer like ticketd: give ticketd another'
        . ' --http-port, and set TICKETD_NODES)';
    private const RETRIED_STATUSES = [502, 503, 504];
    /** How programs print a value that was never set, including the nil UUID. */
    private const NEVER_SET = '/^([0-]{24,}|None|null|NULL|undefined|<nil>|\[object \w+])$/';

    private CurlHandle $curl;
    /** Names the variable that has the nodes, for messages. */
    private string $source = '';

    /** Reads missing arguments from the environment. */
    public function __construct(
        private array $nodes = [],
        ?string $token = null,
        ?string $caFile = null,
        private ?float $retrySeconds = null,
    ) {
        if (!$nodes) {
            $urls = getenv('TICKETD_NODES');
            $this->nodes = explode(',', $urls ?: self::DEFAULT_URL);
            $this->source = $urls
                ? ' (the nodes come from TICKETD_NODES)' : ' (TICKETD_NODES is not set)';
        }
        $seconds = (string) getenv('TICKETD_RETRY_SECONDS');
        if ($retrySeconds === null && $seconds !== '' && !is_numeric($seconds)) {
            throw new InvalidArgumentException('TICKETD_RETRY_SECONDS must be a number of seconds');
        }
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

    /**
     * Asks one node after the other until one decides. After a refusal, another round needs a node
     * that has asked for patience, so that a dead one does not delay the news of a wrong token.
     */
    private function put(array $segments, array $parameters, callable $isExpected): array
    {
        $target = self::target($segments, $parameters);
        $deadline = hrtime(true) + $this->retrySeconds * 1e9;
        $refused = $temporary = $doubt = null;
        for ($count = 1, $temporaryAt = 0; ; $count++) {
            $node = trim(reset($this->nodes), ' /');
            try {
                return $this->send($node, $target, $isExpected);
            } catch (TicketdException $failure) {
                if ($failure->isFromCluster()) {
                    throw $failure;
                }
            }
            $isUnavailable = in_array($failure->status, [0, ...self::RETRIED_STATUSES]);
            if ($isUnavailable) {
                $doubt = new TicketdException("$node: {$failure->getMessage()}$this->source");
                if ($failure->name) { // says more than the silence of another node
                    [$temporary, $temporaryAt] = [$failure, $count];
                }
            } elseif (!$refused) {
                $refused = $failure;
            } elseif ($failure->status >= 500 && $failure->status !== $refused->status) {
                $doubt = $failure;
            }
            array_push($this->nodes, array_shift($this->nodes));
            $endsRound = $count % count($this->nodes) === 0;
            if ($refused && $endsRound && $count - $temporaryAt >= count($this->nodes)) {
                throw $refused->after($doubt);
            }
            if (hrtime(true) > $deadline && ($isUnavailable || $endsRound)) {
                throw $temporary ?? $refused?->after($doubt) ?? $doubt;
            }
            usleep($endsRound ? min(1000 * 2 ** ($count / count($this->nodes)), 100_000) : 0);
        }
    }

    private function send(string $node, string $target, callable $isExpected): array
    {
        curl_setopt($this->curl, CURLOPT_URL, $node . $target);
        if (($body = curl_exec($this->curl)) === false) {
            throw curl_errno($this->curl) === CURLE_SSL_CACERT // a retry cannot help
                ? new TicketdException("495 $node: " . curl_error($this->curl), 495)
                : new TicketdException(curl_error($this->curl));
        }
        $status = curl_getinfo($this->curl, CURLINFO_RESPONSE_CODE);
        $reply = (array) json_decode($body, true);
        if ($status === 200 && $isExpected($reply)) {
            return $reply;
        }
        $cause = "$status " . ($reply['detail'] ?? $body);
        $isDefault = str_replace('localhost', '127.0.0.1', $node) === self::DEFAULT_URL;
        if ($isDefault && !isset($reply['name']) && !in_array($status, self::RETRIED_STATUSES)) {
            $cause .= self::NOT_TICKETD;
        }
        throw $status === 200
            ? new TicketdException($cause) : new TicketdException($cause, $status, $reply);
    }

    private static function target(array $segments, array $parameters): string
    {
        if (in_array('', $segments, true)) {
            throw new InvalidArgumentException('the series or the reference is missing');
        }
        if (preg_grep(self::NEVER_SET, [$segments[2] ?? '', $parameters['period'] ?? ''])) {
            throw new InvalidArgumentException(
                'the reference or the period comes from a variable that was never set');
        }
        $path = '/series/' . implode('/', array_map('rawurlencode', $segments));
        return rtrim("$path?" . http_build_query(array_diff($parameters, ['']), '', '&'), '?');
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
