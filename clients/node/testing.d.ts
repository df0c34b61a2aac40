export interface Throwaway {
  url: string;
  /** Stops the node, and deletes its data. The end of this process does that too. */
  stop(): Promise<void>;
}

/** Runs an empty node. Meanwhile every Client of this process and of its new children uses that
 * node, so no test can take a real number. The program is $TICKETD, or `ticketd` on the PATH. */
export function throwaway(options?: { program?: string }): Promise<Throwaway>;
