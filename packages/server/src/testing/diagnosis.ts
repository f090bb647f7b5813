// The member's half of `quorate doctor`, for the test that compares the whole with the alerts.
export { type Condition, concernsOf } from '../observability/diagnosis/concerns.ts';
export { type Counts, Trends } from '../observability/diagnosis/trends.ts';
