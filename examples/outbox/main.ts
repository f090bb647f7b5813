/** Runs the tests of the outbox, and ends with code 0 if they pass. */
import './outbox.test.ts';
