foreach(name tst_address tst_admission tst_backoff tst_disconnection tst_ping_meter tst_read_grace tst_refusal_reports
        tst_source_address tst_token_bucket)
    clustd_test(NAME ${name} LABEL unit SOURCES ${name}.cpp LIBS clustd_link)
endforeach()
