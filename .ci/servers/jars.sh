#!/usr/bin/env bash
# jars.sh NAME installs the jars of NAME-pom.xml, once, and prints their folder.
. "$(dirname "$0")/lib.sh"
folder=$(mvn_lib "${1:?usage: jars.sh NAME}" "$REAL_HERE/$1-pom.xml")
echo "$folder/lib"
