"""The tools for the versions of a CRD: conversion and its test, storage migration, and the upgrade from v1beta1."""
