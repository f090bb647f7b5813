import type { Choice, Place } from './places.ts';

/**
 * The functions that make the completion script of each shell. All scripts work alike: they find the place by the
 * commands on the line, and offer its choices. They do not run `quorate`, because its start would delay each Tab.
 */
export const scripts = { bash: bashScript, zsh: zshScript, fish: fishScript } as const;

function bashScript(places: readonly Place[]): string {
  const choices = places.map(
    ({ path, choices: words }) => `    ${quoted(path)}) choices=${quoted(words.map(wordOf).join(' '))} ;;`,
  );
  return `# Completes words of quorate in bash. Made by "quorate completion bash".
_quorate() {
  local place='' choices='' word current=\${COMP_WORDS[COMP_CWORD]} previous=\${COMP_WORDS[COMP_CWORD-1]}
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$place $word" in ${pathsOf(places)}) place="$place $word" ;; esac
  done
  COMPREPLY=()
  case "$place $previous" in ${fileOptionsOf(places)}) COMPREPLY=($(compgen -f -- "$current")); return ;; esac
  case "$place" in
${choices.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$choices" -- "$current"))
  case "$place" in ${filePathsOf(places)}) COMPREPLY+=($(compgen -f -- "$current")) ;; esac
}
complete -o bashdefault -F _quorate quorate
`;
}

function zshScript(places: readonly Place[]): string {
  const choices = places.map(({ path, choices: words }) => {
    const described = words.map(({ word, summary }) => quoted(`${word}:${summary}`));
    return `    ${quoted(path)}) choices=(${described.join(' ')}) ;;`;
  });
  return `#compdef quorate
# Completes words of quorate in zsh. Made by "quorate completion zsh".
_quorate() {
  local place='' word
  local -a choices
  for word in "\${(@)words[2,CURRENT-1]}"; do
    case "$place $word" in (${pathsOf(places)}) place="$place $word" ;; esac
  done
  case "$place \${words[CURRENT-1]}" in (${fileOptionsOf(places)}) _files; return ;; esac
  case "$place" in
${choices.map((line) => line.replace(/^ {4}/, '    (')).join('\n')}
  esac
  _describe 'quorate' choices
  case "$place" in (${filePathsOf(places)}) _files ;; esac
}
if [ "$funcstack[1]" = "_quorate" ]; then _quorate "$@"; else compdef _quorate quorate; fi
`;
}

function fishScript(places: readonly Place[]): string {
  const choices = places.map(({ path, choices: words }) => {
    const described = words.map(({ word, summary }) => quoted(`${word}\t${summary}`));
    return `    case ${quoted(path)}\n      printf '%s\\n' ${described.join(' ')}`;
  });
  const cases = (list: string): string => list.replaceAll('|', ' ');
  return `# Completes words of quorate in fish. Made by "quorate completion fish".
function __quorate_choices
  set -l place ''
  set -l typed (commandline -opc)
  for word in $typed[2..-1]
    switch "$place $word"
      case ${cases(pathsOf(places))}
        set place "$place $word"
    end
  end
  switch "$place $typed[-1]"
    case ${cases(fileOptionsOf(places))}
      __fish_complete_path (commandline -ct)
      return
  end
  switch "$place"
${choices.join('\n')}
  end
  switch "$place"
    case ${cases(filePathsOf(places))}
      __fish_complete_path (commandline -ct)
  end
end
complete -c quorate -f -a '(__quorate_choices)'
`;
}

/** A `case` pattern that matches the names of all commands. */
function pathsOf(places: readonly Place[]): string {
  return places
    .slice(1)
    .map(({ path }) => quoted(path))
    .join('|');
}

function filePathsOf(places: readonly Place[]): string {
  return places
    .filter(({ takesFiles }) => takesFiles)
    .map(({ path }) => quoted(path))
    .join('|');
}

function fileOptionsOf(places: readonly Place[]): string {
  return places
    .flatMap(({ path, fileOptions }) => fileOptions.map((option) => quoted(`${path} ${option}`)))
    .join('|');
}

function wordOf({ word }: Choice): string {
  return word;
}

/** Quotes a word for all three shells. */
function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
