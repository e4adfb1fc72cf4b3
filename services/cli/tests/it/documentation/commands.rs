//! Generates the reference of the command line from its parser.

use clap::{Arg, Command, CommandFactory as _};
use hexcab_cli::Cli;
use hexcab_fixtures::generated::{assert_current, row};

/// Help is plain text, in which Markdown would take these characters for markup.
fn escaped(help: &str) -> String {
    let parts = help.split('`').enumerate().map(|(index, part)| {
        let is_code = index % 2 == 1;
        if is_code {
            part.to_owned()
        } else {
            part.replace('<', "\\<").replace('*', "\\*")
        }
    });
    parts.collect::<Vec<_>>().join("`").replace('\n', " ")
}

fn argument_row(argument: &Arg) -> String {
    let takes_value = argument.get_action().takes_values();
    let help = argument.get_long_help().or(argument.get_help());
    let mut description = escaped(&help.map(ToString::to_string).unwrap_or_default());
    let choices = argument.get_possible_values();
    if takes_value && !choices.is_empty() {
        let names: Vec<&str> = choices.iter().map(|choice| choice.get_name()).collect();
        description += &format!(" [one of: {}]", names.join(", "));
    }
    if let [default, ..] = argument.get_default_values()
        && takes_value
        && !argument.is_hide_default_value_set()
    {
        description += &format!(" [default: {}]", default.display());
    }
    if let Some(variable) = argument.get_env() {
        description += &format!(" [variable: {}]", variable.display());
    }
    row(&[&format!("`{argument}`"), description.trim()])
}

fn sections(command: &Command, level: &str) -> String {
    let name = command.get_bin_name().unwrap();
    let about = command.get_long_about().or(command.get_about()).unwrap();
    let mut text = format!("\n{level} {name}\n{}\n", escaped(&about.to_string()));
    let rows: String = command
        .get_arguments()
        .filter(|it| !it.is_hide_set() && !["help", "version"].contains(&it.get_id().as_str()))
        .map(argument_row)
        .collect();
    if !rows.is_empty() {
        text += &format!("\n| argument | description |\n|---|---|\n{rows}");
    }
    text + &subcommands(command, "###")
}

fn subcommands(command: &Command, level: &str) -> String {
    command
        .get_subcommands()
        .filter(|it| !it.is_hide_set() && it.get_name() != "help")
        .map(|it| sections(it, level))
        .collect()
}

#[test]
fn the_reference_describes_every_command() {
    let mut hexcab = Cli::command();
    hexcab.build();
    assert_current("docs/reference/cli.md", &subcommands(&hexcab, "##"));
}
