<?php
// Takes a number from Laravel's cache for each line of input, and tries a lock.
require 'Illuminate/Cache/autoload.php';
require 'Illuminate/Redis/autoload.php';

use Illuminate\Cache\RedisStore;
use Illuminate\Redis\RedisManager;

$config = ['default' => ['host' => '127.0.0.1', 'port' => (int) $argv[1]]];
while (fgets(STDIN) !== false) {
    try {
        // Like a web request, each line makes its own connection.
        $cache = new RedisStore(new RedisManager(null, 'phpredis', $config), ':1');
        $cache->add('invoices', 0, 60);
        $cache->lock('report', 1)->get(fn () => true);
        echo $cache->increment('invoices') ?: 'failed: false', "\n";
    } catch (RedisException $error) {
        echo 'failed: ', $error->getMessage(), "\n";
    }
}
