import { reportFailure, withWorkspace } from './comparison/command.ts';
import { drawPictures, writePictures } from './plots/pictures.ts';
import { measurePlots } from './plots/measure-plots.ts';
import { readPlotData, writePlotData } from './plots/plot-data.ts';
import { readPlotOptions, usage } from './plots/plot-options.ts';

/** Measures and draws the plots of the documentation. */

async function main(): Promise<void> {
  const { only, isQuick, isDrawOnly, isHelp } = readPlotOptions(process.argv.slice(2));
  if (isHelp) {
    console.log(usage);
    return;
  }
  if (!isDrawOnly) {
    await withWorkspace(async (workspace) => {
      const measured = await measurePlots(only, isQuick, workspace);
      await writePlotData({ ...(await readPlotData()), ...measured });
    });
  }
  const pictures = drawPictures(await readPlotData(), only);
  for (const file of await writePictures(pictures)) console.log(`wrote ${file}`);
}

main().catch((error: unknown) => reportFailure('bench plots', error));
