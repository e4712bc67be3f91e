# The loop of a Ruby program; ../running.py and ../promises.py say what is expected of it.
module Steps
  URLS = [ENV.fetch("FIRST_URL"), ENV.fetch("SECOND_URL")].freeze
  OWN_NODES_DIE = ENV.fetch("OWN_NODES_DIE") == "yes"
  PAUSE_S = 0.05

  # Passes through a library that rescues StandardError.
  Failure = Class.new(Exception)

  def self.note(kind, text)
    File.write(ENV.fetch("LEDGER"), "#{kind} #{text}\n", mode: "a")
  end

  def self.expect(got, wanted)
    note("wrong", "#{got.inspect}, not #{wanted.inspect}") unless got == wanted
  end

  # Returns the steps that were accepted.
  def self.run
    accepted = []
    1.step do |number|
      return accepted if IO.select([$stdin], nil, nil, PAUSE_S)

      yield number
      accepted << number
      note("accepted", number)
    rescue StandardError, Failure => e
      note("error", "#{number}: #{e.inspect}")
    end
  end
end
