function __dister_complete
  set -l found (dister completion fish --line (commandline -cp | string collect) 2>/dev/null)
  set -q found[1]; and printf '%s\n' $found; or __fish_complete_path (commandline -ct)
end
complete -c dister -f -a '(__dister_complete)'
