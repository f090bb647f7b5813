import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatTime, parseTime } from './parse-time.ts';

const present = { nowMs: Date.parse('2026-12-27T23:30:00Z'), zone: 'Europe/Berlin' };

test('times are read as people type them', () => {
  for (const [expected, ...forms] of [
    [
      '2026-12-26T13:05Z',
      '2026-12-26 14:05',
      ' 2026-12-26T14:05:00 ',
      '2026/12/26 2:05 PM',
      '26.12.2026, 14:05',
    ],
    ['2026-12-26T13:05Z', '2026-12-26t13:05z', '2026-12-26 13:05 UTC', '2026-12-26 08:05-05', '@1798290300'],
    [
      '2026-12-26T13:05Z',
      '2026-12-26 14:05:00 +0100 CET',
      '2026-12-26 18:35 UTC+5:30',
      '2026-12-26 8:05 America/New_York',
    ],
    ['2026-12-26T13:05:00.123Z', '2026-12-26T13:05:00.123999Z', '2026-12-26 14:05:00,123'],
    ['2026-07-01T10:00Z', '2026-07-01 12:00', '2026-07-01 12:00pm'],
    ['2026-12-26T23:00Z', '2026-12-27', 'yesterday', 'Yesterday at 12:00 am'],
    [
      '2026-12-27T23:20Z',
      '10m ago',
      '10 minutes ago',
      '10min ago',
      '-10m',
      'now-10m',
      '0:20',
      '23:20 UTC',
      'today 00:20',
    ],
    ['2026-12-27T22:00Z', '1h30m ago', '1.5 hours ago', '1 hour and 30 minutes ago'],
    ['2026-12-27T22:00Z', '1H30M ago', '17:00-05:00', 'today 17:00:00-0500', 'T22:00Z'],
    ['2026-12-26T23:00Z', '2026-12-27 +01:00', '2026-12-27+01:00', 'yesterday +01:00'],
    ['2026-12-27T05:00Z', '2026-12-27 -05:00'],
    ['2026-12-26T23:30Z', '1d ago', 'a day ago'],
    ['2026-10-25T00:30Z', '2026-10-25 02:30 +02:00'],
    ['2026-12-27T23:29:55Z', '5000000us ago', '5000ms ago'],
    [
      '2026-12-27T19:05Z',
      '2026-12-27 14:05 -5',
      '14:05 UTC-5',
      '14:05 -05',
      '2026-12-27T14:05:00-05:00[GMT-05:00]',
      '2026-12-27 20:05 +0100 MEZ',
      '14:05 -5 EST',
      '14:05 -0500 CDT',
      '14:05 UTC-5 (Lima)',
      '14:05 -05:00 UTC',
    ],
    [
      '2026-12-27T19:05Z',
      '14:05 -0500 (EST)',
      '2026-12-27T14:05-05:00[America/New_York]',
      '2026-12-28 00:35 +530',
    ],
    [
      '2026-12-26T19:00Z',
      '2026-12-26 09:00 -10:00',
      '2026-12-26T09:00-10:00',
      '2026-12-27 05:00:00 +1000 ChST',
    ],
  ]) {
    for (const form of forms) assert.equal(parseTime('--at', form, present), Date.parse(expected), form);
  }
});

test('times are read as programs print them', () => {
  const printed = {
    date: [
      'Sun Dec  6 14:05:30 CET 2026',
      'Sun Dec  6 10:05:30 -03 2026',
      'Sun Dec  6 08:05:30 AM EST 2026',
      'Sun 06 Dec 2026 10:05:30 PM JST',
      'Sun  6 Dec 13:05:30 GMT 2026',
      'Sun, 06 Dec 2026 14:05:30 +0100',
      '2026-12-06T10:05:30,000000000-03:00',
      '2026-12-06-14:05:30',
      '2026-12-06_14-05-30',
      '20261206140530',
      '1796562330',
    ],
    journalctl: [
      'Dec 06 14:05:30',
      'Dec 06 14:05:30.000999',
      'Sun 2026-12-06 14:05:30 CET',
      '2026-12-06T14:05:30+0100',
      '1796562330.000999',
      '1796562330000999',
    ],
    git: ['Sun Dec 6 08:05:30 2026 -0500', 'Sun Dec 6 14:05:30 2026', '1796562330 +0900'],
    javascript: [
      'Sun Dec 06 2026 14:05:30 GMT+0100 (Central European Standard Time)',
      'Sunday, December 6, 2026 at 2:05:30\u202fPM GMT+1',
      '"2026-12-06T13:05:30.000Z"',
      '1796562330000',
    ],
    go: ['2026-12-06 10:05:30 -0300 -03'],
    nginx: ['[06/Dec/2026:14:05:30 +0100]'],
    quorate: [
      '20261206T130530Z',
      '/backups/n1-20261206T130530Z.snapshot',
      '20261206T130530000Z-0a1b2c3d',
      '20261201T000000000Z-0a1b2c3d/segments/0000000000000009-r7-20261206T130530000Z-0000abcd-5-00001234.segment',
    ],
  };
  for (const form of Object.values(printed).flat()) {
    assert.equal(parseTime('--at', form, present), Date.parse('2026-12-06T13:05:30Z'), form);
  }
});

test('the zone and the date of this host settle what a time leaves open', () => {
  const nowMs = Date.parse('2027-01-02T00:00Z');
  for (const [zone, form, expected] of [
    ['Asia/Tokyo', '2026-01-01-14:05', '2026-01-01T05:05Z'],
    ['Asia/Tokyo', '2026-12-06T10-03:00', '2026-12-06T13:00Z'],
    ['America/New_York', '2026-12-26 03:00-05:00', '2026-12-26T08:00Z'],
    ['UTC', 'Dec 31 23:59:00', '2026-12-31T23:59Z'],
    ['UTC', '12/26/2026, 2:05:00 PM', '2026-12-26T14:05Z'],
    ['UTC', '2026-10-25 02:30 CEST', '2026-10-25T00:30Z'],
    ['America/Chicago', '2026-11-01 01:30 CST', '2026-11-01T07:30Z'],
    ['America/Phoenix', '2026-07-01 12:00 MST', '2026-07-01T19:00Z'],
    ['Asia/Shanghai', '2026-12-06 12:00 CST', '2026-12-06T04:00Z'],
    ['Europe/London', '2026-07-01 12:00 BST', '2026-07-01T11:00Z'],
    ['Asia/Kolkata', '2026-12-06 12:00 IST', '2026-12-06T06:30Z'],
  ] as const) {
    assert.equal(parseTime('--at', form, { nowMs, zone }), Date.parse(expected), form);
  }
});

test('a time that is ambiguous, impossible or in the future is refused', () => {
  for (const [message, ...forms] of [
    [/occurred twice/, '2026-10-25 02:30'],
    [/did not occur/, '2026-03-29 02:30'],
    [/day or the month first/, '01/02/2026 10:00'],
    [/does not exist/, '2026-02-30', '2026-12-26 25:00', '2026-12-26 14:05 pm'],
    [/unknown or ambiguous/, '2026-12-26 14:05 CST'],
    [/unknown zone/, '2026-12-26 14:05 Europe/Nowhere'],
    [/in the future: it means 2026-12-28 14:05:00 \+01:00/, '14:05', '2026-12-28 14:05'],
    [/is not a time/, '', '10m', '10 ago', '1 month ago', '1234', 'soon'],
    [/occurred twice/, 'Oct 25 02:30:00', 'Sun Oct 25 02:30:00 2026', '20261025-023000'],
    [/day or the month first/, '12/6/2026, 2:05:30 PM', '12/06/26 14:05:30', '26-12-06 14:05'],
    [/unknown or ambiguous/, 'Sun Dec  6 14:05:30 IST 2026', '2026-12-06 2:05 +01 PM', '2026-12-06T14-05'],
    [/did not have then/, '2026-07-01 12:00 CET', '2026-07-01 12:00 EST', '2026-03-29 02:30 CEST'],
    [/which no zone has/, '2026-12-06 14:05-14:10', '2026-12-06 14:05-15'],
    [/is not a time/, '2026-12-06-10', '2026-12-06-1000', '23:00-01:00', '09:00-10:00', '2026120614'],
    [/is not a time/, 'Dec 2026', 'Dec 14:05:30', 'Sun 14:05', '20261206-1405-10'],
    [
      /as a zone is unknown/,
      '14:05 -5 min',
      '14:05 -5min',
      '14:05 - 5 minutes',
      '14:05 +1 hour',
      '14:05 -10 secs',
    ],
    [
      /as a zone is unknown/,
      '14:05 -2 days',
      '14:05 UTC -5 min',
      '14:05 -5 (min)',
      '14:05 -01:00 (hours)',
      '14:05 -300',
    ],
    [
      /as a zone is unknown/,
      '2026-12-26 -1 day',
      'yesterday -2 hours',
      '14:05 -01:00 hour',
      '14:05 -5 ago',
      '14:05 -5 past',
    ],
    [/which no zone has/, '14:05 -00:30', '14:05 -01:30', '2026-12-06 14:05 -15'],
    [/a zone or a time to count/, '14:05 -5', '14:05 -15', '14:05 -1:00', '14:05 -0:15', 'yesterday -10'],
    [/as a zone is unknown/, '14:05 -5 mnt', '14:05 -01:00 HOURS', '14:05 -5 MIN'],
    [/does not fit/, '14:05 -5 CET', '2026-07-01T12:00+01:00[Europe/Berlin]'],
    [/unknown zone/, '14:05 -5[min]'],
    [/could be a period/, '2026-12-26 09:00-10:00', 'Dec 26 23:00-01:00'],
    [/is not a time/, 'today -2', '2026-12-26 +1'],
    [/is not a time|unknown or ambiguous/, '20261206T130530Z-1d', '20261206T130530000Z-0a1b2c3d-5'],
    [/day of the week/, 'Mon Dec  6 14:05:30 UTC 2026'],
    [/in the future/, 'Dec 28 14:05:30', 'Jan 01 00:30:00'],
    [/minutes or months/, '1M ago'],
    [/UTC as in a member's log/, '00:10:30.250'],
    [/before 1970/, '9999 weeks ago'],
  ] as const) {
    for (const form of forms)
      assert.throws(() => parseTime('--at', form, present), { message, exitCode: 2 }, form);
  }
});

test('a printed time is read as the same moment', () => {
  const ms = Date.parse('2026-10-25T01:30:00.250Z');
  for (const zone of ['UTC', 'Europe/Berlin', 'America/St_Johns', undefined]) {
    assert.equal(parseTime('--at', formatTime(ms, zone), present), ms);
  }
});
