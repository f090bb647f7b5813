import type { WatchFormat } from '@quorate/api';
import type { Event, WatchResponse } from '@quorate/protocol';
import { toJson } from '@quorate/protocol/json';

/**
 * Formats the lines of `/v3/watch`. The events are the last field of a response, so their JSON can be spliced in after
 * the other fields.
 */
export const watchJson: WatchFormat = {
  whole: (response) => `{"result":${jsonOf(response)}}\n`,
  around: (response) => [`{"result":${jsonOf(response).slice(0, -1)},"events":[`, ']}}\n'],
  lastEvents: eventsJson,
  someEvents: eventsJson,
  separator: ',',
};

function jsonOf(response: WatchResponse): string {
  return JSON.stringify(toJson('etcdserverpb.WatchResponse', response));
}

function eventsJson(events: readonly Event[]): string {
  return events.map((event) => JSON.stringify(toJson('mvccpb.Event', event))).join();
}
