/** The number of operations since the store was opened, including those in transactions, for metrics. */
export class OperationCounts {
  puts = 0;
  /** Requests to delete, even if they deleted nothing. */
  deletes = 0;
  ranges = 0;
  transactions = 0;
}
