foreach(name gateway values access capacity members servers trouble)
    clustd_test(NAME tst_etcd_${name} LABEL unit SOURCES tst_etcd_${name}.cpp LIBS clustd_etcd clustd_host_lookup)
endforeach()
