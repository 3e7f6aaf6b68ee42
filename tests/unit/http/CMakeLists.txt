clustd_test(NAME tst_role_verdict LABEL unit SOURCES tst_role_verdict.cpp LIBS clustd_http)
clustd_test(NAME tst_http_server LABEL unit SOURCES tst_http_server.cpp LIBS clustd_http)
clustd_test(NAME tst_http_docs LABEL unit NEEDS_SERVER SOURCES tst_http_docs.cpp LIBS Qt6::Core)
clustd_test(NAME tst_metrics LABEL unit NEEDS_SERVER SOURCES tst_metrics.cpp LIBS clustd_http)
