import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type MemberId, type Message, noIndex } from '@quorate/raft';
import { encodeFrame, type Frame, FrameReader, payloadMaxBytes } from '../frame.ts';
import {
  encodeHello,
  encodeHelloReply,
  type MemberIntroduction,
  newGreeting,
  peerVersionMin,
} from '../greeting.ts';
import { encodeDescription } from '../inquiry.ts';
import { decodeBatch } from '../message-codec.ts';
import { clusterId } from './peer-host.ts';

/** A socket that sends frames or any other bytes. */
export class RawPeer {
  readonly socket: Socket;
  readonly frames: Frame[] = [];
  /** Whether the other side has closed the connection. */
  ended = false;

  static async dial(port: number): Promise<RawPeer> {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    return new RawPeer(socket);
  }

  /** With `self`, it answers inquiries as that member, and confirms every greeting. */
  constructor(socket: Socket, self?: MemberId) {
    this.socket = socket;
    const reader = new FrameReader();
    reader.payloadMaxBytes = payloadMaxBytes;
    socket.on('data', (chunk: Buffer) =>
      reader.push(chunk, (frame) => {
        this.frames.push(frame);
        if (frame.type === 'inquiry' && self !== undefined) this.say(ownGreetingOf(self));
      }),
    );
    socket.on('error', () => {
      this.ended = true;
    });
    socket.on('close', () => {
      this.ended = true;
    });
  }

  say(bytes: Uint8Array): void {
    this.socket.write(bytes);
  }

  hello(from: MemberId, to: MemberId, more: Partial<MemberIntroduction> = {}): void {
    this.say(encodeFrame('hello', encodeHello({ ...introduce(from), ...more }, to, newGreeting())));
  }

  acceptAs(self: MemberId): void {
    this.say(encodeFrame('hello-reply', encodeHelloReply(introduce(self), null, false)));
  }

  /** The messages of all batches so far. */
  messages(from: MemberId, to: MemberId): readonly Message[] {
    return this.frames
      .filter((frame) => frame.type === 'batch')
      .flatMap((frame) => decodeBatch(frame.payload, from, to));
  }
}

function introduce(self: MemberId): MemberIntroduction {
  return {
    clusterId,
    self,
    peerUrl: '',
    asOf: noIndex,
    isUnpublished: () => false,
    requiredVersion: () => peerVersionMin,
  };
}

function ownGreetingOf(memberId: MemberId): Uint8Array {
  const description = {
    clusterId,
    memberId,
    committed: null,
    started: [],
    isOwnGreeting: true,
    isIncomplete: false,
  };
  return encodeFrame('inquiry-reply', encodeDescription(description));
}
