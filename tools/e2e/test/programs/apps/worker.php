<?php
// A worker in the style of Laravel's `queue:work --max-time`: it finishes its job at SIGTERM, and exits with 0 after a while.
sleep((int) getenv("BOOT_SECONDS"));
$isStopping = false;
pcntl_signal(SIGTERM, function () use (&$isStopping) {
    $isStopping = true;
});
for ($end = time() + (int) getenv("MAX_SECONDS"); !$isStopping && time() < $end; pcntl_signal_dispatch()) {
    $job = getenv("VERSION") . " " . getmypid() . " " . microtime(true);
    file_put_contents("begun", "$job\n", FILE_APPEND);
    for ($part = 0; $part < 20; $part++) usleep(10000);
    file_put_contents("done", "$job\n", FILE_APPEND);
}
