# Writes the definition of buildCommit() to OUTPUT. The file keeps its time stamp unless the commit has changed.
cmake_minimum_required(VERSION 4.4)
execute_process(COMMAND sh ${CMAKE_CURRENT_LIST_DIR}/../../.dev/commit OUTPUT_VARIABLE line COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCH "^[^ ]+" commit "${line}")
file(CONFIGURE OUTPUT ${OUTPUT} @ONLY CONTENT "#include \"util/build_commit.h\"\nconst char *clustd::buildCommit() { return \"@commit@\"; }\n")
