clustd_test(NAME tst_file_sync LABEL unit SOURCES tst_file_sync.cpp LIBS clustd_node)
