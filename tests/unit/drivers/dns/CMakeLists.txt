clustd_test(NAME tst_dns_cloudflare LABEL unit SOURCES tst_dns_cloudflare.cpp fake_cloudflare.h ../driver_by_hand.h LIBS clustd_config Qt6::Network)
clustd_test(NAME tst_dns_rfc2136 LABEL unit NEEDS_SERVER SOURCES tst_dns_rfc2136.cpp bind_server.h ../driver_by_hand.h LIBS clustd_config Qt6::Network)
