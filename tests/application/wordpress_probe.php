<?php
// The test installs this must-use plugin. It keeps WordPress from contacting other sites, and makes the cron job observable.
add_filter('pre_http_request', fn () => new WP_Error('offline', 'The test has no Internet.'));
add_filter('pre_wp_mail', '__return_true');

// Each run lasts 35 s, so that a fault meets a running job. All hosts share the monotonic clock.
if (wp_doing_cron() && file_exists('/exchange/job')) {
    $begin = hrtime(true);
    register_shutdown_function(function () use ($begin) {
        $stamps = fopen('/exchange/job', 'a');
        while (($now = hrtime(true)) - $begin < 35e9) {
            fwrite($stamps, "$begin $now\n");
            usleep(20000);
        }
    });
}
