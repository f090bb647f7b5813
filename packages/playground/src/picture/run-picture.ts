import { tickMs } from '@quorate/raft/testing';
import { progressOf } from '../simulation/postal-service.ts';
import type { Simulation } from '../simulation/simulation.ts';
import { drawCluster, type Picture } from './picture.ts';

/** Draws a simulation at its current time. */
export function drawSimulation(simulation: Simulation): Picture {
  const { cluster, nowMs, post } = simulation;
  return drawCluster(cluster, {
    messages: [...post.flights].map((flight) => ({
      number: flight.number,
      message: flight.message,
      progress: progressOf(flight, nowMs),
      isDoomed: flight.endProgress < 1,
    })),
    answered: simulation.answered,
    isPaused: (member) => simulation.paused.has(member),
    tickShare: (member) =>
      simulation.paused.has(member) ? 0 : Math.max(0, 1 - (simulation.nextTickMs(member) - nowMs) / tickMs),
  });
}
