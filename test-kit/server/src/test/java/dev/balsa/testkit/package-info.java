/** Tests of the test kit through its control API, with real clients on both listeners. */
package dev.balsa.testkit;
