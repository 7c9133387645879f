#!/bin/sh
cp golden/read.log golden/again.log
name=${1##*/}
cat "golden/${name%.conf}.log" > dbg.log
